package import Basics

/// Decides what to do to one supervised process so that it has its fault, and no other.
///
/// One value follows a child and all its successors. It does no IO and reads no clock.
package struct ChildFault: Sendable {
    package enum Action: Sendable, Equatable {
        /// Ask the process to end.
        case terminate
        case kill
        case freeze
        case thaw
        /// Tell the process what to do to its connections.
        case tell(Connectivity)
    }

    /// What is known of the running process.
    private struct Process: Sendable {
        var isFrozen: Bool = false
        var told: Connectivity = .healthy
        var confirmed: Connectivity = .healthy
        /// When it is killed. This is set once a stop has begun, which a heal cannot take back.
        var killTime: MonotonicTime?
    }

    package var fault: InjectedFault?
    private var process: Process = Process()

    package init() {}

    /// Whether no process may be started for the child.
    package var forbidsStart: Bool { fault == .stop || fault == .pause }

    /// Whether the fault explains why the process makes no progress, or why it has ended.
    package var excusesProcess: Bool { forbidsStart || process.killTime != nil }

    /// Whether the running process has the fault, or is healthy if there is none.
    package var isInEffect: Bool {
        guard process.killTime == nil, fault != .stop else { return false }
        if fault == .pause { return process.isFrozen }
        return !process.isFrozen && process.confirmed == connectivity
    }

    private var connectivity: Connectivity { fault?.connectivity ?? .healthy }

    /// Returns what a new process must know before it opens its first connection.
    package mutating func processStarts() -> Connectivity {
        process = Process(told: connectivity)
        return connectivity
    }

    package mutating func processEnded() { process = Process() }

    /// Takes the process's report that it has done what it was told.
    package mutating func confirm(_ connectivity: Connectivity) { process.confirmed = connectivity }

    /// Returns what to do to the running process now, in order.
    ///
    /// - Parameter graceMilliseconds: how long a process that is stopped has to end by itself.
    package mutating func actions(now: MonotonicTime, graceMilliseconds: UInt64) -> [Action] {
        if let time: MonotonicTime = process.killTime { return time <= now ? [.kill] : [] }
        if fault == .pause { return exchange(&process.isFrozen, with: true) ? [] : [.freeze] }
        if fault == .stop {
            process.killTime = now.advanced(milliseconds: graceMilliseconds)
            if graceMilliseconds == 0 { return [.kill] }
        }
        var actions: [Action] = []
        let wanted: Connectivity = connectivity
        if exchange(&process.told, with: wanted) != wanted { actions.append(.tell(wanted)) }
        if exchange(&process.isFrozen, with: false) { actions.append(.thaw) }
        return fault == .stop ? actions + [.terminate] : actions
    }
}
