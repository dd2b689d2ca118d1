import Raft

/// The members' states, inputs and histories by number. Millions of cluster states consist of far
/// fewer member states, so `Raft` runs once for each pair of a state and an input.
///
/// Threads work on frozen copies, which throw `unknown` instead of learning something. All numbers
/// are therefore given out by one thread, and are the same in every run.
struct SearchMoves: Sendable {
    struct Move {
        var member: UInt32
        var reached: Milestones
        /// See `searchedMove`.
        var isSearched: Bool = false
        /// The messages that leave, as positions in `lists`.
        var sent: Range<Int>
    }

    struct MemberFacts {
        var slot: Int
        var term: UInt64
        var stage: UInt64
        var isLeader: Bool
        var isStalled: Bool
        var hasCommittedInTerm: Bool
        /// A group has one bit for each member. Bit g says that group g is a quorum.
        var quorums: UInt32
        /// Positions in `lists`. Both are empty until the search itself meets this state.
        var inputs: Range<Int> = 0..<0
        var images: Range<Int> = 0..<0
    }

    struct InputFacts {
        var bound: SearchBounds.Name?
        /// See `SearchExpansion`.
        var canWait: Bool
        var isSearched: Bool = false
        /// Of a message: its receiver's slot, and `Message.staleStage` and `standIn`.
        var receiver: Int = -1
        var staleStage: UInt64 = .max
        var standIn: UInt32 = 0
    }

    struct HistoryFacts {
        var quorums: UInt32
        var reached: Milestones
        /// The input of a read that begins now.
        var read: UInt32
    }

    /// The numbers of these inputs.
    static let timeout: UInt32 = 0
    static let sync: UInt32 = 1

    let bounds: SearchBounds
    let options: SearchOptions
    let mirrors: [SearchMirror]
    var isFrozen: Bool = false
    /// While it is not nil, the steps of elections are added to it.
    var journal: [SearchStep]?

    private(set) var members: Numbering<SearchMember> = Numbering()
    private(set) var inputs: Numbering<SearchInput> = Numbering()
    private(set) var histories: Numbering<SearchHistory> = Numbering()
    var memberFacts: [MemberFacts] = []
    var inputFacts: [InputFacts] = []
    private(set) var historyFacts: [HistoryFacts] = []
    /// For each input and history, its number under each mirror.
    private(set) var inputImages: [UInt32] = []
    private(set) var historyImages: [UInt32] = []
    /// Short lists of numbers, end to end, so that threads count no references to them.
    private(set) var lists: [UInt32] = []
    /// Those that the search has met, as opposed to the elections of the liveness check.
    var searchedMembers: [UInt32] = []
    var searchedMessages: [UInt32] = []
    var known: PairTable<Move> = PairTable()
    private var observations: PairTable<UInt32> = PairTable()
    private var knownQuorums: [Membership: UInt32] = [:]
    /// The moves that break a rule. `Raft` must not be asked again, because it may have crashed.
    private var violations: PairTable<Violation> = PairTable()

    init(_ bounds: SearchBounds, _ options: SearchOptions) {
        (self.bounds, self.options) = (bounds, options)
        mirrors =
            options.reductions.contains(.symmetry) ? SearchMirror.all(bounds) : [SearchMirror()]
        for input in [SearchInput.timeout, .sync] { _ = number(input) }
    }

    @inline(__always)
    mutating func move(_ member: UInt32, _ input: UInt32) throws(SearchStop) -> Move {
        if let move = known.value(member, input) { return move }
        return try learnMove(member, input)
    }

    /// Replaces a member, and checks safety.
    mutating func put(
        _ member: UInt32, at slot: Int, in cluster: inout SearchCluster
    ) throws(SearchStop) {
        guard member != cluster[slot] else { return }
        let before: UInt32 = cluster.history
        cluster[slot] = member
        cluster.history = try observe(member, in: before)
        guard cluster.history != before else { return }
        for other in 0..<bounds.members where cluster[other] != SearchCluster.absent {
            _ = try observe(cluster[other], in: cluster.history)
        }
    }

    @inline(never)
    private mutating func learnMove(_ member: UInt32, _ input: UInt32) throws(SearchStop) -> Move {
        guard !isFrozen else { throw .unknown }
        if let violation = violations.value(member, input) { throw .broken(violation) }
        var next: SearchMember = members[member]
        var effects = SearchMember.Effects()
        if !options.callRaft({ effects = next.take(inputs[input], options) }) {
            effects.violation = Violation(
                kind: .crash, message: "a precondition fails in member \(next.raft.id)")
        } else if options.seeksLostWrite {
            effects.violation = nil
        }
        if let violation = effects.violation {
            violations.set(member, input, to: violation)
            throw .broken(violation)
        }
        let sent: [UInt32] = effects.sent.map { number(.message($0)) }
        guard inputs.count < SearchNetwork.numberMax else { throw .unfinished }
        let move = Move(member: number(next), reached: effects.reached, sent: list(sent))
        known.set(member, input, to: move)
        return move
    }

    /// The history after it has seen this member.
    private mutating func observe(_ member: UInt32, in history: UInt32) throws(SearchStop) -> UInt32
    {
        if let after = observations.value(member, history) { return after }
        guard !isFrozen else { throw .unknown }
        var next: SearchHistory = histories[history]
        do throws(Violation) {
            try next.observe(members[member], seeksLostWrite: options.seeksLostWrite)
        } catch {
            throw .broken(error)
        }
        let after: UInt32 = next == histories[history] ? history : number(next)
        observations.set(member, history, to: after)
        return after
    }

    mutating func list(_ numbers: [UInt32]) -> Range<Int> {
        lists += numbers
        return lists.count - numbers.count..<lists.count
    }

    mutating func number(_ input: SearchInput) -> UInt32 {
        let number: UInt32 = inputs.number(input)
        while inputFacts.count < inputs.count {
            let new: SearchInput = inputs[UInt32(inputFacts.count)]
            // Passing states are not kept, so steps without a bound would go round among them.
            let isUnlimited: Bool = new.bound.map { bounds[$0] } == SearchBounds.unlimited
            let canWait: Bool = new.isSpontaneous && options.reductions.contains(.partialOrder)
            var facts = InputFacts(
                bound: isUnlimited ? nil : new.bound, canWait: canWait && !isUnlimited)
            if let message = new.message {
                facts.receiver = Int(message.to) - 1
                if options.reductions.contains(.staleMessages) {
                    facts.staleStage = message.staleStage
                }
                if let standIn = message.standIn {
                    facts.standIn = inputs.number(.message(standIn))
                }
            }
            inputFacts.append(facts)
            for mirror in mirrors { inputImages.append(inputs.number(mirror(new))) }
        }
        return number
    }

    mutating func number(_ member: SearchMember) -> UInt32 {
        let number: UInt32 = members.number(member)
        guard number == memberFacts.count else { return number }
        memberFacts.append(
            MemberFacts(
                slot: Int(member.raft.id) - 1, term: member.raft.term, stage: member.stage,
                isLeader: member.raft.role == .leader, isStalled: member.isStalled,
                hasCommittedInTerm: member.raft.hasCommittedInTerm,
                quorums: quorums(of: member.raft.membership)))
        return number
    }

    mutating func number(_ history: SearchHistory) -> UInt32 {
        let number: UInt32 = histories.number(history)
        while historyFacts.count < histories.count {
            let new: SearchHistory = histories[UInt32(historyFacts.count)]
            historyFacts.append(
                HistoryFacts(
                    quorums: quorums(of: new.membership), reached: new.reached,
                    read: self.number(.read(committed: UInt64(new.commits.count)))))
            for mirror in mirrors {
                historyImages.append(histories.number(new.renamed(by: mirror)))
            }
        }
        return number
    }

    private mutating func quorums(of membership: Membership) -> UInt32 {
        if let quorums = knownQuorums[membership] { return quorums }
        var quorums: UInt32 = 0
        for group in 0..<UInt32.bitWidth
        where RaftInvariants.isQuorum(membership, { group >> (Int($0) - 1) & 1 == 1 }) {
            quorums |= 1 << group
        }
        knownQuorums[membership] = quorums
        return quorums
    }
}
