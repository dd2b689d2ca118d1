import Basics
import NetworkBudget
import ObjectCache
import Reconciling
import ServiceProxy

/// Where port 10250 of a local cluster's nodes leads at present, for Services and policies.
final class KubeletRedirects: Sendable {
    private struct State {
        var targets: [AddressPort: AddressPort] = [:]
        var generation: Int = 0
        var wakeup: Wakeup?
    }

    private let state: Locked<State> = Locked(State())

    var current: [AddressPort: AddressPort] { state.withLock { $0.targets } }

    func set(_ targets: [AddressPort: AddressPort]) {
        let wakeup: Wakeup? = state.withLock { state in
            guard state.targets != targets else { return nil }
            state.targets = targets
            state.generation += 1
            return state.wakeup
        }
        wakeup?.signal()
    }

    /// Like `SharedBudget.run`, and also calls `body` after `current` has changed. For one caller.
    func run(
        _ follower: ViewFollower, _ memory: SharedBudget,
        _ body: (ClusterView, [Change]) async -> Void
    ) async {
        await memory.withWakeup { wakeup in
            state.withLock { $0.wakeup = wakeup }
            await follower.run(
                wakeup: wakeup,
                generation: { memory.generation + state.withLock { $0.generation } }, body)
        }
    }
}
