import Basics
import Logging
import Objects
import Reconciling
import Store
import Views

/// Records an Event for each problem that lasts, and repeats it until the problem is fixed.
struct WarningWriter {
    private static let repeatMilliseconds: UInt64 = 300_000
    private static let eventTTLSeconds: Int64 = 3600
    /// For each namespace.
    private static let eventsPerRoundMax = 20
    private static let roundMilliseconds: UInt64 = 250

    private let store: any Store
    private let hostName: String
    private let log: Logger
    private var recorder = EventRecorder()
    private var nextRound: MonotonicTime?
    private var due: [EventRecord: MonotonicTime] = [:]

    init(store: any Store, hostName: String, log: Logger) {
        self.store = store
        self.hostName = hostName
        self.log = log
    }

    /// - Parameter warnings: all current problems.
    mutating func report(_ warnings: [EventRecord], now: MonotonicTime) async {
        if let nextRound, now < nextRound { return }
        nextRound = now.advanced(milliseconds: Self.roundMilliseconds)
        let earlier = due
        due = [:]
        for var warning in warnings {
            warning.revision = 0
            // The objects of an application arrive one by one, and its pods take time to start.
            let grace: UInt64 = warning.reason == NamespaceRoutes.noEndpointsReason ? 10_000 : 500
            due[warning] = earlier[warning] ?? now.advanced(milliseconds: grace)
        }
        let ready = Dictionary(grouping: due.filter { $0.value <= now }.keys, by: \.namespace)
            .values.flatMap { all in
                let isRefusal = { (one: EventRecord) in one.reason == NamespaceRoutes.limitReason }
                return (all.filter(isRefusal) + all.filter { !isRefusal($0) })
                    .prefix(Self.eventsPerRoundMax)
            }
        guard !ready.isEmpty,
            let lease = try? await store.leaseGrant(id: 0, ttlSeconds: Self.eventTTLSeconds)
        else { return }
        for warning in ready where !Task.isCancelled {
            do {
                try await write(warning, lease: lease.id)
                due[warning] = now.advanced(milliseconds: Self.repeatMilliseconds)
            } catch {
                log.warning(
                    "Ingress \(warning.regarding.name): \(warning.message) (no Event: \(error))")
                due[warning] = now.advanced(milliseconds: 30_000)
            }
        }
    }

    private mutating func write(_ warning: EventRecord, lease: Int64) async throws {
        var random = SystemRandomNumberGenerator()
        var object = recorder.event(
            for: warning, component: "martlet-ingress", now: .now(),
            suffix: String(random.next() as UInt64, radix: 16), uid: Names.uid(using: &random))
        var event = CoreV1.Event(object.json)
        event.source.host = hostName
        object.json = event.json
        let put = CommitRequest.Mutation.put(
            key: object.key, value: object.encodeStored(), lease: lease)
        _ = try await store.commit(CommitRequest(guards: [], mutations: [put]))
    }
}
