import Basics

/// What goes wrong. docs/internals/simulator.md describes each.
public enum Fault: String, CaseIterable, Sendable {
    case crash, pause, partition, lateWatch, staleWatch, compaction, reboot, clockStep, restore
    case rejectedWrite, lostAnswer
    /// The servers are away for long, and meanwhile a node has trouble of its own.
    case outage

    /// The components that it has to reach in a campaign.
    public var targets: [Component] {
        switch self {
        case .crash: Component.allCases
        case .pause: [.controllers, .scheduler]
        case .partition, .lateWatch, .staleWatch, .compaction:
            [.controllers, .scheduler, .agent, .network]
        case .reboot: [.server, .controllers, .scheduler, .agent, .network, .runtime]
        case .clockStep, .rejectedWrite, .lostAnswer: [.server, .controllers, .scheduler, .agent]
        case .restore: [.server, .controllers, .scheduler, .agent, .network]
        case .outage: [.server, .agent, .network, .runtime]
        }
    }
}

public enum Component: String, CaseIterable, Sendable {
    case server, controllers, scheduler, agent, network, runtime
}

/// What users do.
public enum Action: String, CaseIterable, Sendable {
    case apply, scale, edit, delete, deletePod, relabel, drain, deleteNode, deleteNamespace
    case deleteClaim, policy, budget, quota, share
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

    /// Each seed has its own selection of faults and actions, because one that is always present
    /// hides others.
    init(seed: UInt64, count: Int) {
        var random = SeededRandom(seed: seed ^ 0x5ce9_a210)
        let faults: [Fault] = Fault.allCases.filter { _ in random.chance(2, in: 5) }
        let actions: [Action] = Action.allCases.filter { $0 == .apply || random.chance(1, in: 2) }
        let opening: [Action] =
            [.quota, .policy, .budget].filter(actions.contains) + Array(repeating: .apply, count: 6)
        steps = (0..<count).map { number in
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
