/// The limits within which `StateSearch` visits every state: docs/reference/raft-fuzz.md.
public struct SearchBounds: Sendable, CustomStringConvertible {
    enum Name: Int, CaseIterable {
        // How often each of these happens on one path.
        case timeouts, heartbeats, entries, changes, crashes, snapshots, stalls
        case voters, learners, terms, messages, states

        var range: ClosedRange<Int> {
            switch self {
            case .voters: 1...SearchBounds.membersMax
            case .terms: 1...15
            case .messages: 1...3
            case .states: 1...1_000_000_000
            default: 0...15
            }
        }
    }

    static let membersMax: Int = 5

    /// Heartbeats may have the bound `any`, because they lead to finitely many states.
    static let unlimited: Int = .max

    /// In the order of `Name`.
    private var values: [Int] = [1, 2, 0, 1, 0, 0, 0, 3, 1, 2, 1, 10_000_000]

    /// The defaults, changed by a list such as `voters=2,crashes=1`.
    public init(_ text: String = "") throws(Steering.Refusal) {
        for item in text.split(separator: ",") {
            let parts = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = Name.allCases.first(where: { "\($0)" == parts[0] }) else {
                throw Steering.Refusal(
                    description: "--bounds does not take \(parts[0].debugDescription). It takes "
                        + Name.allCases.map { "\($0)" }.joined(separator: ", "))
            }
            if item == "heartbeats=any" {
                values[name.rawValue] = Self.unlimited
                continue
            }
            guard let value = parts.last.flatMap({ Int($0) }), name.range.contains(value) else {
                throw Steering.Refusal(
                    description: "--bounds: \(name) must be from \(name.range.lowerBound) to "
                        + "\(name.range.upperBound)")
            }
            values[name.rawValue] = value
        }
        guard members <= Self.membersMax else {
            throw Steering.Refusal(
                description: "--bounds: voters and learners are at most \(Self.membersMax) together"
            )
        }
    }

    subscript(name: Name) -> Int { values[name.rawValue] }

    var members: Int { self[.voters] + self[.learners] }

    /// All bounds, as `init` takes them.
    public var description: String {
        Name.allCases.map { "\($0)=" + (self[$0] == Self.unlimited ? "any" : "\(self[$0])") }
            .joined(separator: ",")
    }
}
