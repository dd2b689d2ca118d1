import Raft

extension SearchMember {
    /// How far this member has come for good. Within a term it may be a candidate, then the leader,
    /// and then neither, so a term has three stages.
    var stage: UInt64 {
        let term: UInt64 = durable.hardState.term
        guard term == raft.term else { return 3 * term + 2 }
        return 3 * term + (raft.role == .candidate ? 0 : raft.role == .leader ? 1 : 2)
    }
}

extension Message {
    /// From this stage on, its receiver treats it like `standIn`.
    var staleStage: UInt64 {
        switch body {
        case .installSnapshot: .max
        case .preVoteResponse(granted: true): 3 * term
        case .voteResponse: 3 * term + 1
        case .appended, .appendRejected, .heartbeatResponse, .readIndex: 3 * term + 2
        default: 3 * term + 3
        }
    }

    /// The one message that stands for all stale ones with the same answer; nil if there is no
    /// answer.
    var standIn: Message? {
        switch body {
        case .append, .heartbeat:
            Message(from: from, to: to, term: 1, body: .heartbeat(commit: 0, read: 0))
        case .preVote:
            Message(from: from, to: to, term: 1, body: .preVote(lastIndex: 0, lastTerm: 0))
        default: nil
        }
    }
}

/// Proves that stale messages act as their stand-ins do. A bug in `Raft` may be that they do not,
/// so each stale message is given to each state of its receiver.
struct StaleMessageProof {
    private var membersDone: Int = 0
    private var messagesDone: Int = 0

    /// Tries the pairs that are new since the last call.
    mutating func extend(to moves: SearchMoves) throws(SearchStop) {
        guard moves.options.reductions.contains(.staleMessages) else { return }
        var holds: Bool = true
        let isCalled: Bool = moves.options.callRaft {
            for (position, number) in moves.searchedMembers.enumerated() where holds {
                let first: Int = position < membersDone ? messagesDone : 0
                holds = Self.holds(at: number, moves.searchedMessages[first...], moves)
            }
        }
        guard isCalled, holds else { throw .unsound(.staleMessages) }
        (membersDone, messagesDone) = (moves.searchedMembers.count, moves.searchedMessages.count)
    }

    private static func holds(
        at number: UInt32, _ inputs: ArraySlice<UInt32>, _ moves: SearchMoves
    ) -> Bool {
        let facts: SearchMoves.MemberFacts = moves.memberFacts[Int(number)]
        return inputs.allSatisfy { input in
            let about: SearchMoves.InputFacts = moves.inputFacts[Int(input)]
            guard about.receiver == facts.slot, about.staleStage <= facts.stage,
                let message = moves.inputs[input].message
            else { return true }
            var real: Raft = moves.members.values[Int(number)].raft
            var assumed: Raft = real
            real.step(message)
            if let standIn = message.standIn { assumed.step(standIn) }
            return real == assumed
        }
    }
}
