package import Basics
package import Reconciling

/// Decides when a problem gets an Event: once it has lasted, and again until it is fixed.
package struct WarningSchedule {
    private static let repeatMilliseconds: UInt64 = 300_000
    private static let retryMilliseconds: UInt64 = 30_000
    /// For each namespace.
    private static let eventsPerRoundMax: Int = 20
    private static let roundMilliseconds: UInt64 = 250

    private var nextRound: MonotonicTime?
    private var due: [EventRecord: MonotonicTime] = [:]

    package init() {}

    /// - Parameter warnings: all current problems.
    package mutating func takeDue(_ warnings: [EventRecord], now: MonotonicTime) -> [EventRecord] {
        if let nextRound, now < nextRound { return [] }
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
        for warning in ready { due[warning] = now.advanced(milliseconds: Self.repeatMilliseconds) }
        return ready
    }

    /// For warnings that could not be written.
    package mutating func retry(_ warnings: [EventRecord], now: MonotonicTime) {
        for warning in warnings {
            due[warning] = now.advanced(milliseconds: Self.retryMilliseconds)
        }
    }
}
