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

/// Fetches metrics in the background, so that a slow node delays no controller.
final class PodMetricsFeed: Sendable {
    private struct Request {
        let selector: String
        let started: MonotonicTime = .now()
        var result: Result<JSON, MetricError>?
    }

    private static let concurrentMax: Int = 32
    private static let staleMilliseconds: UInt64 = 60_000

    private let source: PodMetricsSource?
    private let requests: Locked<[ObjectReference: Request]> = Locked([:])

    init(_ source: PodMetricsSource?) { self.source = source }

    /// Returns the result of the autoscaler's request once. Starts a request if there is none.
    func poll(_ key: ObjectReference, selector: String) -> Result<JSON, MetricError>? {
        guard let source else { return .failure(MetricError("no metrics source is configured")) }
        return requests.withLock { all -> Result<JSON, MetricError>? in
            // Nobody collects the result for a deleted autoscaler.
            let now: MonotonicTime = .now()
            all = all.filter { now.milliseconds(since: $0.value.started) < Self.staleMilliseconds }
            if let request: Request = all[key] {
                guard let result = request.result else { return nil }
                all[key] = nil
                if request.selector == selector { return result }
            }
            guard all.values.count(where: { $0.result == nil }) < Self.concurrentMax
            else { return nil }
            all[key] = Request(selector: selector)
            Task { await self.fetch(key, selector, source) }
            return nil
        }
    }

    private func fetch(_ key: ObjectReference, _ selector: String, _ source: PodMetricsSource) async
    {
        let result: Result<JSON, MetricError>
        do {
            result = .success(try await source(key.namespace, selector))
        } catch {
            result = .failure(MetricError("cannot read pod metrics: \(error)"))
        }
        requests.withLock { all in
            if all[key]?.selector == selector { all[key]?.result = result }
        }
    }
}
