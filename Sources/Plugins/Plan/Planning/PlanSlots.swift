import Basics
import ObjectCache
package import Objects

/// Lets a server run two plans at a time, and each tenant one. Others wait in order of arrival.
package final class PlanSlots: Sendable {
    private struct State: Sendable {
        var running: Set<String> = []
        var waiting: [(tenant: String, wakeup: Wakeup)] = []
    }

    private static let runningMax: Int = 2
    private static let waitingPerTenantMax: Int = 8

    private let patience: Duration
    private let state: Locked<State> = Locked(State())

    /// By default a call outwaits the longest plan.
    package init(patience: Duration = .seconds(55)) { self.patience = patience }

    /// Throws 429 if no slot comes free in time. Otherwise `release` must follow.
    package func acquire(for tenant: String) async throws(APIError) {
        let wakeup = Wakeup()
        let deadline: MonotonicTime = .now().advanced(
            milliseconds: UInt64(clamping: patience.wholeNanoseconds / 1_000_000))
        let hasRoom: Bool = state.withLock { state in
            state.waiting.append((tenant, wakeup))
            return state.waiting.count(where: { $0.tenant == tenant }) <= Self.waitingPerTenantMax
        }
        defer {
            state.withLock { $0.waiting.removeAll { $0.wakeup === wakeup } }
            wakeAll()
        }
        while !state.withLock({ Self.take(wakeup, for: tenant, &$0) }) {
            guard hasRoom, !Task.isCancelled, MonotonicTime.now() < deadline else {
                throw .tooManyRequests("other plans are running; try again")
            }
            await wakeup.wait(until: deadline)
        }
    }

    package func release(for tenant: String) {
        state.withLock { _ = $0.running.remove(tenant) }
        wakeAll()
    }

    private static func take(_ wakeup: Wakeup, for tenant: String, _ state: inout State) -> Bool {
        let running: Set<String> = state.running
        guard running.count < runningMax,
            state.waiting.first(where: { !running.contains($0.tenant) })?.wakeup === wakeup
        else { return false }
        state.running.insert(tenant)
        return true
    }

    private func wakeAll() {
        for waiter in state.withLock({ $0.waiting }) { waiter.wakeup.signal() }
    }
}
