import Basics

/// What goes wrong. docs/internals/simulator.md describes each.
public enum Fault: String, CaseIterable, Sendable {
    case crash, pause, partition, lateWatch, staleWatch, compaction, reboot, clockStep, restore
    case rejectedWrite, lostAnswer
    /// The servers are away for long, and meanwhile a node has trouble of its own.
    case outage
    case fence, prune, diskError, slowCall, failedCall, lostCall, unplug

    /// Those of the seeds whose nodes have drivers.
    static let ofNodes: [Fault] = [
        .fence, .prune, .diskError, .slowCall, .failedCall, .lostCall, .unplug,
    ]

    /// The components that it has to reach in a campaign.
    public var targets: [Component] {
        switch self {
        case .crash: Component.allCases.filter { $0 != .driver }
        case .pause: [.controllers, .scheduler]
        case .partition, .lateWatch, .staleWatch, .compaction:
            [.controllers, .scheduler, .agent, .network]
        case .reboot: [.server, .controllers, .scheduler, .agent, .network, .runtime]
        case .clockStep, .rejectedWrite, .lostAnswer: [.server, .controllers, .scheduler, .agent]
        case .restore: [.server, .controllers, .scheduler, .agent, .network]
        case .outage: [.server, .agent, .network, .runtime]
        case .fence, .diskError: [.agent]
        case .prune: [.runtime]
        case .slowCall, .failedCall, .lostCall, .unplug: [.driver]
        }
    }
}

public enum Component: String, CaseIterable, Sendable {
    case server, controllers, scheduler, agent, network, runtime, driver
}

/// What users do.
public enum Action: String, CaseIterable, Sendable {
    case apply, scale, edit, delete, deletePod, relabel, drain, deleteNode, deleteNamespace
    case deleteClaim, policy, budget, quota, share
    case configure, rewind, undo, plan

    /// Those of the users of the history commands. A seed has all of these or none.
    static let history: [Action] = [.configure, .rewind, .undo, .plan]
}

/// Everything that a seed does to its cluster, drawn before the run. Leaving steps out therefore
/// changes nothing about the others.
struct Scenario {
    enum Deed {
        case fault(Fault)
        case action(Action)

        var name: String {
            switch self {
            case .fault(let fault): fault.rawValue
            case .action(let action): action.rawValue
            }
        }
    }

    struct Step {
        let deed: Deed
        let pauseMilliseconds: UInt64
        /// For the step's own choices.
        let seed: UInt64
    }

    let steps: [Step]
    /// Otherwise the nodes have drivers. A plan does not simulate those.
    let usesHistory: Bool

    /// Each seed has its own selection of faults and actions, because one that is always present
    /// hides others.
    init(seed: UInt64, count: Int) {
        var random = SeededRandom(seed: seed ^ 0x5ce9_a210)
        let faults: [Fault] = Fault.allCases.filter {
            !Fault.ofNodes.contains($0) && random.chance(2, in: 5)
        }
        let actions: [Action] = Action.allCases.filter {
            $0 == .apply || (!Action.history.contains($0) && random.chance(1, in: 2))
        }
        let opening: [Action] =
            [.quota, .policy, .budget].filter(actions.contains) + Array(repeating: .apply, count: 6)
        let usual: [Step] = (0..<count).map { number in
            var deed: Deed = .action(random.pick(actions + [.apply]))
            if number < opening.count {
                deed = .action(opening[number])
            } else if !faults.isEmpty, random.chance(1, in: 2) {
                deed = .fault(random.pick(faults))
            }
            // A short pause lets a fault hit work that is under way.
            let longest: Int = random.pick([10, 150, 3_000, 15_000])
            return Step(
                deed: deed, pauseMilliseconds: UInt64(random.below(longest)), seed: random.next())
        }
        var own = SeededRandom(seed: seed ^ 0x0d1c_e5a7)
        usesHistory = own.chance(1, in: 2)
        steps =
            usesHistory
            ? Self.addingHistory(to: usual, after: opening.count, &own)
            : Self.addingNodeFaults(to: usual, after: opening.count, &own)
    }

    private static func addingNodeFaults(
        to usual: [Step], after opening: Int, _ random: inout SeededRandom
    ) -> [Step] {
        let faults: [Fault] = Fault.ofNodes.filter { _ in random.chance(2, in: 5) }
        var steps: [Step] = Array(usual.prefix(opening))
        for step in usual.dropFirst(opening) {
            if random.chance(1, in: 4), let fault: Fault = random.any(of: faults) {
                let pause = UInt64(random.below(2_000))
                steps.append(
                    Step(deed: .fault(fault), pauseMilliseconds: pause, seed: random.next()))
            }
            steps.append(step)
        }
        return steps
    }

    /// The added steps take no time of their own, so that some follow a change at once.
    private static func addingHistory(
        to usual: [Step], after opening: Int, _ random: inout SeededRandom
    )
        -> [Step]
    {
        var steps: [Step] = Array(usual.prefix(opening))
        for step in usual.dropFirst(opening) {
            var added: [Action] = []
            if random.chance(1, in: 2) { added.append(.configure) }
            if random.chance(1, in: 5) {
                added.append(random.pick([.rewind, .rewind, .undo, .undo, .undo, .plan]))
            }
            let deeds: [(Deed, UInt64)] =
                added.map { (.action($0), random.next()) } + [(step.deed, step.seed)]
            let paused: Int = random.below(deeds.count)
            for (index, (deed, seed)) in deeds.enumerated() {
                let pause: UInt64 = index == paused ? step.pauseMilliseconds : 0
                steps.append(Step(deed: deed, pauseMilliseconds: pause, seed: seed))
            }
        }
        return steps
    }
}

extension SeededRandom {
    /// `choices` must not be empty.
    mutating func pick<Value>(_ choices: [Value]) -> Value { choices[below(choices.count)] }

    mutating func any<Value>(of choices: [Value]) -> Value? {
        choices.isEmpty ? nil : pick(choices)
    }

    mutating func milliseconds(upToSeconds limit: Int) -> UInt64 {
        UInt64(1 + below(limit * 1_000))
    }
}
