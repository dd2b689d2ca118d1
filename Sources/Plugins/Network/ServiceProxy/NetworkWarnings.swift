import Basics
import Host
public import Logging
import Objects
public import Reconciling
public import Store

/// Records an Event for each Service or NetworkPolicy that this host refuses, while it does.
public struct NetworkWarnings: Sendable {
    private static let repeatMilliseconds: UInt64 = 1_800_000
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
        let source = EventSource(component: "martlet-network", host: hostName)
        var writer = EventWriter(store: store, source: source)
        var due: [EventRecord: MonotonicTime] = [:]
        await Pulse.polls.run(everyMilliseconds: 1_000) {
            let (earlier, now): ([EventRecord: MonotonicTime], MonotonicTime) = (due, .now())
            due = [:]
            for var problem in problems() {
                problem.revision = 0
                due[problem] = earlier[problem] ?? now
            }
            let ready = due.filter { $0.value <= now }.keys.prefix(Self.eventsPerRoundMax)
            for problem in ready {
                do {
                    try await writer.write([problem])
                    due[problem] = now.advanced(milliseconds: Self.repeatMilliseconds)
                } catch {
                    log.warning(
                        "\(problem.regarding.name): \(problem.message) (no Event: \(error))")
                    due[problem] = now.advanced(milliseconds: 30_000)
                }
            }
        }
    }
}
