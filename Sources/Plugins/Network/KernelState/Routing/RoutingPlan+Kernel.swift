import Host

extension RoutingPlan {
    private static let roundsMax: Int = 3

    /// Makes the kernel follow the plan, and returns the commands that this took. It starts no
    /// program if all is well. What the kernel holds afterwards decides whether it throws.
    @discardableResult
    package func enforce() async throws(KernelError) -> [Command] {
        try await Self.enforce(readsNeighbours: !tunnels.isEmpty) { _ in self }
    }

    /// The same for a plan that depends on what the kernel has.
    package static func enforce(
        readsNeighbours: Bool = false, _ plan: (RoutingState) -> RoutingPlan
    )
        async throws(KernelError) -> [Command]
    {
        var rounds: [[Command]] = []
        var failure: KernelError?
        while true {
            let actual: RoutingState
            do {
                actual = try await onThread { try RoutingState.read(neighbours: readsNeighbours) }
            } catch {
                throw KernelError("cannot read the links and routes: \(error)")
            }
            let commands: [Command] = plan(actual).commands(from: actual)
            guard let first = commands.first else { return rounds.flatMap { $0 } }
            guard rounds.count < roundsMax, rounds.last != commands else {
                throw KernelError("`\(first.line)`: \(failure?.description ?? "it does not last")")
            }
            rounds.append(commands)
            failure = await run(commands)
        }
    }

    /// One command that fails does not stop the others.
    private static func run(_ commands: [Command]) async -> KernelError? {
        var failure: KernelError?
        for (program, make) in [("ip", Command.ip), ("bridge", Command.bridge)] {
            let lines: [String] = commands.filter { $0 == make($0.line) }.map(\.line)
            guard !lines.isEmpty else { continue }
            do {
                try await NetworkTool(program, package: "iproute2")
                    .run(["-force", "-batch", "-"], input: lines)
            } catch {
                failure = failure ?? error
            }
        }
        return failure
    }
}

extension KernelReconciler {
    /// Reports the commands that an unchanged plan has needed, if any.
    package func noteRepair(of what: String, by commands: [RoutingPlan.Command]) {
        guard let first = commands.first else { return }
        let others: String = commands.count > 1 ? " and \(commands.count - 1) more" : ""
        noteRepair("restored \(what) with `\(first.line)`\(others)")
    }
}
