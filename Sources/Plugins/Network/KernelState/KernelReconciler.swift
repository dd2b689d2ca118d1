import Basics
import Dispatch
import HostState
package import ObjectCache
import Stalls

/// Decides when each piece of the kernel's state is compared with what is wanted, and reports the
/// outcome. A process has one. See docs/internals/network.md.
package final class KernelReconciler: Sendable {
    /// What netlink reports a change of.
    package enum Topic: Sendable, CaseIterable {
        /// Any nftables table, by another program.
        case rules
        /// Links, addresses, routes, a tunnel's neighbours, or forwarding.
        case routing
        /// A veth link, or another port of a bridge.
        case ports
    }

    /// Why a piece is reconciled now.
    package struct Pass: Sendable {
        /// Whether to look also at what netlink does not report.
        package let isPoll: Bool
        /// What may have changed since the last pass that succeeded.
        package let topics: Set<Topic>
    }

    private struct Piece {
        let topics: Set<Topic>
        let wakeup: Wakeup
        var changed: Set<Topic> = []
    }

    private struct State {
        var pieces: [String: Piece] = [:]
        var unannounced: Set<Topic> = []
        /// The repairs and failures between two polls.
        var troubles: (period: UInt64, count: Int) = (0, 0)
    }

    private static let pollMilliseconds: UInt64 = 5_000
    private static let retryMilliseconds: [UInt64] = [50, 200, 1_000]
    /// Beyond this many, another program is probably undoing each repair.
    private static let troublesMax: Int = 100

    let rules: RuleEvents = RuleEvents()
    private let routing: Locked<NetlinkListener?> = Locked(nil)
    private let state: Locked<State> = Locked(State())
    private let repaired: @Sendable (String) -> Void
    private let failed: @Sendable (String, KernelError?) -> Void

    /// `repaired` gets a sentence for each change by another program that is undone. `failed` gets
    /// the name of a piece that keeps failing, and later the same name with nil.
    package init(
        repaired: @escaping @Sendable (String) -> Void = { _ in },
        failed: @escaping @Sendable (String, KernelError?) -> Void = { _, _ in }
    ) {
        self.repaired = repaired
        self.failed = failed
        rules.setHandler { [weak self] in self?.announce([.rules]) }
    }

    /// Calls `reconcile` until the task is cancelled: at once, when `wakeup` tells that something
    /// else is wanted, after a change in `topics`, at each poll, and soon after a failure.
    ///
    /// Each piece needs a name of its own. A slow one holds up no other.
    package func keep(
        _ name: String, watching topics: Set<Topic>, wakeup: Wakeup = Wakeup(),
        _ reconcile: (Pass) async throws -> Void
    ) async {
        state.withLock { $0.pieces[name] = Piece(topics: topics, wakeup: wakeup) }
        defer { state.withLock { $0.pieces[name] = nil } }
        listenToRouting()
        let progress = ProgressCounter(name)
        var polled: UInt64?
        var failures: Int = 0
        var reported: (error: KernelError, period: UInt64)?
        while !Task.isCancelled {
            let period: UInt64 = Self.period
            let changed: Set<Topic> = takeChanges(of: name)
            let isPoll: Bool = polled != period
            polled = period
            var next = MonotonicTime(nanoseconds: (period + 1) * Self.pollMilliseconds * 1_000_000)
            do {
                let pass = Pass(isPoll: isPoll, topics: isPoll || failures > 0 ? topics : changed)
                try await progress.count { try await reconcile(pass) }
                if reported.take() != nil { failed(name, nil) }
                failures = 0
            } catch {
                countTrouble()
                if failures < Self.retryMilliseconds.count {
                    next = .now().advanced(milliseconds: Self.retryMilliseconds[failures])
                }
                failures += 1
                // The first failures may come from a change that is under way, and the text of a
                // lasting one may vary.
                let cause = KernelError("\(error)")
                let isNews: Bool =
                    reported.map { $0.error != cause && period > $0.period + 5 } ?? true
                if failures > 2, isNews, !Task.isCancelled {
                    failed(name, cause)
                    reported = (cause, period)
                }
            }
            await wakeup.wait(until: next)
        }
    }

    /// Reports that a change by another program is being undone.
    package func noteRepair(_ sentence: String) {
        if countTrouble() <= Self.troublesMax { repaired(sentence) }
    }

    private static var period: UInt64 {
        MonotonicTime.now().nanoseconds / (pollMilliseconds * 1_000_000)
    }

    @discardableResult
    private func countTrouble() -> Int {
        let period: UInt64 = Self.period
        return state.withLock { state in
            state.troubles = (
                period, state.troubles.period == period ? state.troubles.count + 1 : 1
            )
            return state.troubles.count
        }
    }

    private func takeChanges(of name: String) -> Set<Topic> {
        state.withLock { state in
            defer { state.pieces[name]?.changed = [] }
            return state.pieces[name]?.changed ?? []
        }
    }

    /// If the kernel refuses that, the polls remain.
    private func listenToRouting() {
        routing.withLock { listener in
            guard listener == nil else { return }
            listener = try? NetlinkListener(.route, groups: RoutingEvents.groups) {
                [weak self] socket in
                self?.announce(RoutingEvents.drain(socket))
            }
        }
    }

    /// Wakes the pieces after a moment, because one command causes many events.
    private func announce(_ topics: Set<Topic>) {
        guard !topics.isEmpty else { return }
        let delay: Int? = state.withLock { state in
            defer { state.unannounced.formUnion(topics) }
            guard state.unannounced.isEmpty else { return nil }
            let (period, count) = state.troubles
            return period == Self.period && count > Self.troublesMax ? 150 : 5
        }
        guard let delay else { return }
        DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(delay)) { [state] in
            let woken: [Wakeup] = state.withLock { state in
                let topics: Set<Topic> = exchange(&state.unannounced, with: [])
                let pieces = state.pieces.filter { !$0.value.topics.isDisjoint(with: topics) }
                for name in pieces.keys { state.pieces[name]?.changed.formUnion(topics) }
                return pieces.values.map(\.wakeup)
            }
            for wakeup in woken { wakeup.signal() }
        }
    }
}
