import Basics
public import Documents
import Reconciling

/// Returns the `PodMetricsList` of the pods that match a label selector.
public typealias PodMetricsSource =
    @Sendable (_ namespace: String, _ labelSelector: String) async throws -> JSON

/// Why an autoscaler cannot use a metric.
package struct MetricError: Error {
    let message: String

    package init(_ message: String) { self.message = message }
}

/// Fetches metrics in the background, so that a slow node or adapter delays no controller.
final class MetricsFeed: Sendable {
    private struct Key: Hashable {
        let scaler: ObjectReference
        let query: MetricQuery
    }

    private struct Request {
        let started: MonotonicTime = .now()
        var result: Result<JSON, MetricError>?
    }

    /// For each API.
    private static let concurrentMax: Int = 32
    private static let staleMilliseconds: UInt64 = 60_000

    private let usage: PodMetricsSource?
    private let client: AggregatedClient?
    private let requests: Locked<[Key: Request]> = Locked([:])

    init(usage: PodMetricsSource?, client: AggregatedClient?) {
        self.usage = usage
        self.client = client
    }

    /// Returns the result of the autoscaler's request once. Starts a request if there is none.
    func poll(_ scaler: ObjectReference, _ query: MetricQuery) -> Result<JSON, MetricError>? {
        var hasSource: Bool = client != nil
        if case .usage = query { hasSource = usage != nil }
        guard hasSource else { return .failure(MetricError("no metrics source is configured")) }
        let key = Key(scaler: scaler, query: query)
        return requests.withLock { all -> Result<JSON, MetricError>? in
            // Nobody collects the result for a deleted autoscaler.
            let now: MonotonicTime = .now()
            all = all.filter { now.milliseconds(since: $0.value.started) < Self.staleMilliseconds }
            if let request: Request = all[key] {
                if request.result != nil { all[key] = nil }
                return request.result
            }
            let running: Int = all.count { $0.value.result == nil && $0.key.query.api == query.api }
            guard running < Self.concurrentMax else { return nil }
            all[key] = Request()
            Task {
                let result: Result<JSON, MetricError> = await self.fetch(key)
                self.requests.withLock { $0[key]?.result = result }
            }
            return nil
        }
    }

    private func fetch(_ key: Key) async -> Result<JSON, MetricError> {
        do {
            switch key.query {
            case .usage(let selector):
                return .success(try await usage?(key.scaler.namespace, selector) ?? [:])
            case .custom(let target), .external(let target):
                guard let client else { throw AggregatedFailure("there is no client") }
                let response = try await client(AggregatedRequest(target: target))
                guard response.status == 200 else { throw AggregatedFailure(response) }
                return .success(response.body)
            }
        } catch {
            return .failure(MetricError("cannot read \(key.query.api): \(error)"))
        }
    }
}
