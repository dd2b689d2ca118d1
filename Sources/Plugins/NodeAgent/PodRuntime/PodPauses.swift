/// The namespaces in which this process has paused containers. Meanwhile nothing enters or starts
/// a container there, and a failed probe says nothing.
package struct PodPauses: Sendable {
    private struct State {
        var paused: [String] = []
        /// The namespaces of the last pause that ended, and how many have ended.
        var resumed: [String] = []
        var count: Int = 0
        /// By ticket, the namespace of each call of `entering` that is under way.
        var entries: [Int: String] = [:]
        var lastTicket: Int = 0
    }

    /// A process has one agent, and its pauses take turns.
    package static let process: PodPauses = PodPauses()

    private let state: Watched<State> = Watched(State())

    package init() {}

    /// Call it before containers of these namespaces stop, and `end` when they run again.
    package func begin(_ namespaces: [String]) { state.update { $0.paused = namespaces } }

    /// After `begin`: waits for the entries that were already under way. One that takes longer
    /// than this is a running command, which is paused with its container.
    package func awaitEntries(milliseconds: UInt64) async {
        await state.wait(milliseconds: milliseconds) { state in
            !state.entries.values.contains(where: state.paused.contains)
        }
    }

    package func end() {
        state.update { ($0.resumed, $0.paused, $0.count) = ($0.paused, [], $0.count + 1) }
    }

    /// Runs `body` once the namespace is not paused, or at once if the task is cancelled.
    package func entering<Outcome, Failure>(
        _ namespace: String, _ body: () async throws(Failure) -> Outcome
    ) async throws(Failure) -> Outcome {
        var ticket: Int? = admit(namespace)
        while ticket == nil, !Task.isCancelled {
            await state.wait { !$0.paused.contains(namespace) }
            ticket = admit(namespace)
        }
        defer { if let ticket { state.update { $0.entries[ticket] = nil } } }
        return try await body()
    }

    private func admit(_ namespace: String) -> Int? {
        state.update { state in
            guard !state.paused.contains(namespace) else { return nil }
            state.lastTicket += 1
            state.entries[state.lastTicket] = namespace
            return state.lastTicket
        }
    }

    /// Runs `check` as `entering` does, and again if it failed and a pause had begun meanwhile.
    package func outlasting<Outcome>(
        _ namespace: String, failed: (Outcome) -> Bool, _ check: () async -> Outcome
    ) async -> Outcome {
        while true {
            let (before, outcome) = await entering(namespace) { (state.value.count, await check()) }
            let after: State = state.value
            guard failed(outcome), !Task.isCancelled,
                after.paused.contains(namespace)
                    || after.count > before && after.resumed.contains(namespace)
            else { return outcome }
        }
    }
}
