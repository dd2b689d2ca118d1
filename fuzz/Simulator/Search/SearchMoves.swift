import Raft

/// The members' states, inputs and histories by number. Millions of cluster states consist of a few
/// thousand member states, so `Raft` runs once for each pair of a state and an input.
final class SearchMoves {
    struct Move {
        var member: UInt32
        /// Inputs for other members.
        var sent: [UInt32]
    }

    /// What the search often asks about a member's state.
    struct Facts {
        var term: UInt64
        var isLeader: Bool
        var hasCommittedInTerm: Bool
        /// See `quorums(of:)`.
        var quorums: UInt32
        var inputs: [(number: UInt32, bound: SearchBounds.Name?)]
    }

    private(set) var members: Numbering<SearchMember> = Numbering()
    private(set) var inputs: Numbering<SearchInput> = Numbering()
    private(set) var histories: Numbering<SearchHistory> = Numbering()
    /// By member state.
    private(set) var facts: [Facts] = []
    /// By history.
    private(set) var committedQuorums: [UInt32] = []
    /// By input: the slot of a message's receiver.
    private(set) var receivers: [Int] = []
    private var moves: [UInt64: Move] = [:]
    private var observations: [UInt64: UInt32] = [:]
    private let hasPlantedBug: Bool

    init(hasPlantedBug: Bool) { self.hasPlantedBug = hasPlantedBug }

    func number(_ input: SearchInput) -> UInt32 {
        let number: UInt32 = inputs.number(input)
        guard number == receivers.count else { return number }
        let slot: Int = if case .message(let message) = input { Int(message.to) - 1 } else { -1 }
        receivers.append(slot)
        return number
    }

    func number(_ member: SearchMember) -> UInt32 {
        let number: UInt32 = members.number(member)
        guard number == facts.count else { return number }
        facts.append(
            Facts(
                term: member.raft.term, isLeader: member.raft.role == .leader,
                hasCommittedInTerm: member.raft.hasCommittedInTerm,
                quorums: Self.quorums(of: member.raft.membership),
                inputs: member.inputs.map { (self.number($0), $0.bound) }))
        return number
    }

    func number(_ history: SearchHistory) -> UInt32 {
        let number: UInt32 = histories.number(history)
        if number == committedQuorums.count {
            committedQuorums.append(Self.quorums(of: history.membership))
        }
        return number
    }

    /// A group has one bit for each member. Bit g of the result says that group g is a quorum.
    private static func quorums(of membership: Membership) -> UInt32 {
        var quorums: UInt32 = 0
        for group in 0..<UInt32.bitWidth
        where RaftInvariants.isQuorum(membership, { group >> (Int($0) - 1) & 1 == 1 }) {
            quorums |= 1 << group
        }
        return quorums
    }

    func move(_ member: UInt32, _ input: UInt32) throws(Violation) -> Move {
        let key: UInt64 = UInt64(member) << 32 | UInt64(input)
        if let known = moves[key] { return known }
        var next: SearchMember = members[member]
        let sent: [Message] = try next.take(inputs[input], hasPlantedBug: hasPlantedBug)
        let move = Move(member: number(next), sent: sent.map { number(.message($0)) })
        moves[key] = move
        return move
    }

    /// The history after it has seen this member.
    func observe(_ member: UInt32, in history: UInt32) throws(Violation) -> UInt32 {
        let key: UInt64 = UInt64(member) << 32 | UInt64(history)
        if let known = observations[key] { return known }
        var next: SearchHistory = histories[history]
        try next.observe(members[member])
        let number: UInt32 = self.number(next)
        observations[key] = number
        return number
    }
}
