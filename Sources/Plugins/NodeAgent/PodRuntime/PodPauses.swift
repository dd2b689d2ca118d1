/// The pods whose containers this process has paused. Their probes say nothing meanwhile.
package struct PodPauses: Sendable {
    private struct State {
        var paused: [String] = []
        /// The uids of the last pause that ended, and how many have ended.
        var resumed: [String] = []
        var count: Int = 0
    }

    /// A process has one agent, and its pauses take turns.
    package static let process: PodPauses = PodPauses()

    private let state: Watched<State> = Watched(State())

    package init() {}

    /// Call it before the containers of these pods stop, and `end` when they run again.
    package func begin(_ uids: [String]) { state.update { $0.paused = uids } }

    package func end() {
        state.update { ($0.resumed, $0.paused, $0.count) = ($0.paused, [], $0.count + 1) }
    }

    /// Runs `check`, and again after the pause if it failed while the pod was paused.
    package func outlasting<Outcome>(
        _ uid: String, failed: (Outcome) -> Bool, _ check: () async -> Outcome
    ) async -> Outcome {
        while true {
            let before: Int = state.value.count
            let outcome: Outcome = await check()
            let after: State = state.value
            guard failed(outcome), !Task.isCancelled,
                after.paused.contains(uid) || after.count > before && after.resumed.contains(uid)
            else { return outcome }
            await state.wait { !$0.paused.contains(uid) }
        }
    }
}
