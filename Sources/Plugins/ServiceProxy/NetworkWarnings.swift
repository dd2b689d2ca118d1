import Basics
public import Logging
import Objects
public import Reconciling
public import Store
import Views

/// Records an Event for each Service or NetworkPolicy that this host refuses, while it does.
public struct NetworkWarnings: Sendable {
    private static let repeatMilliseconds: UInt64 = 1_800_000
    private static let eventTTLSeconds: Int64 = 3_600
    private static let eventsPerRoundMax: Int = 20

    private let store: any Store
    private let hostName: String
    private let log: Logger

    /// `hostName` is the name in the network process's certificate.
    public init(store: any Store, hostName: String, log: Logger) {
        self.store = store
        self.hostName = hostName
        self.log = log
    }

    /// Asks for all present problems once a second, until the task is cancelled.
    public func run(_ problems: () -> [EventRecord]) async {
        var recorder = EventRecorder()
        var due: [EventRecord: MonotonicTime] = [:]
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let (earlier, now): ([EventRecord: MonotonicTime], MonotonicTime) = (due, .now())
            due = [:]
            for var problem in problems() {
                problem.revision = 0
                due[problem] = earlier[problem] ?? now
            }
            let ready = due.filter { $0.value <= now }.keys.prefix(Self.eventsPerRoundMax)
            guard !ready.isEmpty,
                let lease = try? await store.leaseGrant(id: 0, ttlSeconds: Self.eventTTLSeconds)
            else { continue }
            for problem in ready {
                do {
                    try await write(problem, &recorder, lease: lease.id)
                    due[problem] = now.advanced(milliseconds: Self.repeatMilliseconds)
                } catch {
                    log.warning(
                        "\(problem.regarding.name): \(problem.message) (no Event: \(error))")
                    due[problem] = now.advanced(milliseconds: 30_000)
                }
            }
        }
    }

    private func write(
        _ problem: EventRecord, _ recorder: inout EventRecorder, lease: Int64
    ) async throws {
        var random = SystemRandomNumberGenerator()
        var object: Object = recorder.event(
            for: problem, component: "martlet-network", now: .now(),
            suffix: String(random.next() as UInt64, radix: 16), uid: Names.uid(using: &random))
        var event = CoreV1.Event(object.json)
        event.source.host = hostName
        object.json = event.json
        let put: CommitRequest.Mutation = .put(
            key: object.key, value: object.encodeStored(), lease: lease)
        _ = try await store.commit(CommitRequest(guards: [], mutations: [put]))
    }
}
