import Basics
import Identity
import ObjectCache
import Objects

/// Lets each tenant run a few expensive calls at a time. Its others wait in order of arrival.
final class TenantTurns: Sendable {
    struct Turn: Sendable {
        fileprivate let tenant: String
        fileprivate let wakeup: Wakeup
    }

    private static let runningMax: Int = 2
    private static let waitingMax: Int = 30
    private static let waitMilliseconds: UInt64 = 15_000

    /// The first `runningMax` of a line are running.
    private let lines: Locked<[String: [Wakeup]]> = Locked([:])

    /// Returns a turn that must be passed to `end`, or throws 429. Administrators need none.
    func begin(_ user: UserInfo) async throws(APIError) -> Turn? {
        if user.isMaster { return nil }
        let turn = Turn(tenant: user.tenant, wakeup: Wakeup())
        lines.withLock { $0[turn.tenant, default: []].append(turn.wakeup) }
        let deadline: MonotonicTime = .now().advanced(milliseconds: Self.waitMilliseconds)
        while true {
            let place: Int = lines.withLock { lines in
                lines[turn.tenant]?.firstIndex { $0 === turn.wakeup } ?? 0
            }
            if place < Self.runningMax { return turn }
            guard place < Self.runningMax + Self.waitingMax, !Task.isCancelled,
                MonotonicTime.now() < deadline
            else {
                end(turn)
                throw .tooManyRequests("too many history calls are in progress; try again later")
            }
            await turn.wakeup.wait(until: deadline)
        }
    }

    func end(_ turn: Turn) {
        let running: [Wakeup] = lines.withLock { lines in
            let rest: [Wakeup] = lines[turn.tenant, default: []].filter { $0 !== turn.wakeup }
            lines[turn.tenant] = rest.isEmpty ? nil : rest
            return Array(rest.prefix(Self.runningMax))
        }
        for wakeup in running { wakeup.signal() }
    }
}
