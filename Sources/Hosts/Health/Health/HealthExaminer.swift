package import Basics
import GateCalls
package import HTTP
package import HostFiles
import Identity
import Kinds
package import LocalStore
package import ObjectCache
import Objects
package import PortRoutes
package import Store
import Views

/// A server's answers about health, for joined hosts and for Prometheus. It works only when asked.
package final class HealthExaminer: Sendable {
    enum Route: String {
        case peers = "/martlet/health/v1/peers"
        case time = "/martlet/health/v1/time"
        case report = "/martlet/health/v1/report"
    }

    /// Where an administrator gets the report's `providers` alone.
    package static let providersPath: String = "/martlet/health/v1/providers"

    struct Time: Codable {
        let server: String
        let microseconds: Int64
    }

    private struct State {
        var examination: Task<HealthReport, Never>?
        /// Nil while the examination runs.
        var expiry: MonotonicTime?
        var last: HealthReport?
        /// Until then, a scrape asks for no examination.
        var scrapePause: MonotonicTime?
        /// The next examination starts with this one, which has visited nothing.
        var survey: ObjectSurvey = ObjectSurvey()
        var ring: (peers: [ProbePeer], expiry: MonotonicTime)?
    }

    private let name: String
    private let store: any Store
    private let admin: (any StoreAdmin)?
    private let directory: DataDirectory?
    private let providers: @Sendable () async -> [String]
    private let state: Locked<State> = Locked(State())

    /// `admin` is nil on an external etcd, and `directory` for a store without Kubernetes.
    /// `providers` describes the identity providers that fail.
    package init(
        name: String, store: any Store, admin: (any StoreAdmin)?, directory: DataDirectory?,
        providers: @escaping @Sendable () async -> [String] = { [] }
    ) {
        self.name = name
        self.store = store
        self.admin = admin
        self.directory = directory
        self.providers = providers
    }

    /// The route of a joined host's question; nil for any other request.
    package func route(for head: HTTPRequestHead, _ cache: ObjectCache) -> PortRoute? {
        guard head.path.hasPrefix("/martlet/health/"), head.method == "GET",
            let route = Route(rawValue: head.path), let peer = head.peer,
            peer.organizations.contains(where: { $0.hasPrefix("martlet:host:") }),
            let node = UserInfo(name: peer.commonName, groups: peer.organizations).nodeName
        else { return nil }
        return PortRoute { _, _, writer in
            let body = try? await self.answer(route, to: node, cache)
            writer.respond(
                status: body == nil ? 503 : 200, headers: ["content-type": "application/json"],
                body: body ?? [])
        }
    }

    /// The route of `providersPath`; nil for any other request.
    package func providersRoute(for head: HTTPRequestHead) -> PortRoute? {
        guard head.path == Self.providersPath, head.method == "GET",
            head.peer?.organizations.contains("system:masters") == true
        else { return nil }
        return PortRoute { _, _, writer in
            let body: Bytes? = try? JoinCoding.encode(await self.providers())
            writer.respond(
                status: body == nil ? 503 : 200, headers: ["content-type": "application/json"],
                body: body ?? [])
        }
    }

    private func report() async -> HealthReport {
        let examination: Task<HealthReport, Never> = examination()
        let problems: [String] = await providers()
        var report: HealthReport = await examination.value
        report.providers = problems.isEmpty ? nil : problems
        return report
    }

    private func answer(_ route: Route, to node: String, _ cache: ObjectCache) async throws -> Bytes
    {
        switch route {
        case .peers: try JoinCoding.encode(try await peers(of: node, cache))
        case .report: try JoinCoding.encode(await report())
        case .time:
            try JoinCoding.encode(Time(server: name, microseconds: WallTime.now().microseconds))
        }
    }

    private func peers(of node: String, _ cache: ObjectCache) async throws -> [ProbePeer] {
        let ring = try await ring(cache)
        guard let own = ring.firstIndex(where: { $0.name == node }) else { return [] }
        var peers = ProbePeer.sample(for: own, among: ring.count).map { ring[$0] }
        for index in peers.indices {
            var read = RangeRequest(.key(NodeLease.key(of: peers[index].name)))
            (read.keysOnly, read.isSerializable) = (true, true)
            peers[index].heartbeat = try await store.range(read).keyValues.first?.modRevision ?? 0
        }
        return peers
    }

    /// Every node asks for it, so it is kept for longer in a larger cluster.
    private func ring(_ cache: ObjectCache) async throws -> [ProbePeer] {
        if let known = state.withLock({ $0.ring }), .now() < known.expiry { return known.peers }
        state.withLock { $0.ring?.expiry = .now().advanced(milliseconds: 1_000) }
        let nodes = try await cache.list(ObjectSelector(.node)).objects
        let peers = nodes.compactMap { $0.transientObject.flatMap { ProbePeer(CoreV1.Node($0)) } }
            .sorted { $0.name < $1.name }
        let expiry = MonotonicTime.now().advanced(milliseconds: 20 * UInt64(nodes.count))
        state.withLock { $0.ring = (peers, expiry) }
        return peers
    }

    /// All callers share one examination. Its result lasts in proportion to the objects read.
    private func examination() -> Task<HealthReport, Never> {
        state.withLock { state in
            if let shared = state.examination, state.expiry.map({ .now() < $0 }) ?? true {
                return shared
            }
            let task = Task(priority: .utility) {
                let (report, objects) = await examine()
                let expiry = MonotonicTime.now().advanced(milliseconds: min(objects, 10_000))
                self.state.withLock { ($0.last, $0.expiry) = (report, expiry) }
                return report
            }
            (state.examination, state.expiry) = (task, nil)
            return task
        }
    }

    private func examine() async -> (report: HealthReport, objects: UInt64) {
        var report = HealthReport()
        var objects: ObjectSurvey = state.withLock { $0.survey }
        do {
            if let admin {
                let survey = await withCheckedContinuation { continuation in
                    admin.survey { continuation.resume(returning: $0) }
                }
                report.add(try survey.get())
                report.failure = admin.problem
            }
            guard report.failure == nil, let directory else { return (report, 0) }
            report.alarms = try await store.status().alarms
            let faults = try await ClusterFaults(on: directory, now: .now()) { kind, space, body in
                try await objects.visit(kind, in: space, of: store, body)
            }
            report.add(faults)
            report.add(unreadable: objects.unreadable)
            state.withLock { [objects] in $0.survey = ObjectSurvey(after: objects) }
        } catch {
            report.failure = admin?.problem ?? (error as? StoreError)?.message ?? "\(error)"
        }
        return (report, UInt64(objects.count))
    }
}

extension HealthExaminer: MetricSource {
    private static let scrapePauseMilliseconds: UInt64 = 5_000

    /// A scrape cannot wait, so it gets what an earlier one has asked for.
    package func write(to text: inout MetricsText) {
        state.withLock { $0.last }?.write(to: &text)
        let isDue: Bool = state.withLock { state in
            if let end: MonotonicTime = state.scrapePause, .now() < end { return false }
            state.scrapePause = .now().advanced(milliseconds: Self.scrapePauseMilliseconds)
            return true
        }
        if isDue { _ = examination() }
    }
}
