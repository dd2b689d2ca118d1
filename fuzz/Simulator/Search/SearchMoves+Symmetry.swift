import Raft

/// The mirror images of states.
///
/// Nothing here renames the inside of a `Raft`. The image of a member's state is the state that the
/// renamed inputs lead to. Every move is made in all images, so the search notices when `Raft`
/// treats members differently because of their ids.
extension SearchMoves {
    @inline(__always) func image(ofInput input: UInt32, _ mirror: Int) -> UInt32 {
        inputImages[Int(input) * mirrors.count + mirror]
    }

    @inline(__always) func image(ofMember member: UInt32, _ mirror: Int) -> UInt32 {
        lists[memberFacts[Int(member)].images.lowerBound + mirror]
    }

    @inline(__always) func image(of cluster: SearchCluster, _ mirror: Int) -> SearchCluster {
        var result = SearchCluster()
        result.history = historyImages[Int(cluster.history) * mirrors.count + mirror]
        for slot in 0..<bounds.members {
            result[mirrors[mirror][slot]] = image(ofMember: cluster[slot], mirror)
        }
        return result
    }

    @inline(__always) func image(of context: SearchContext, _ mirror: Int) -> SearchContext {
        guard mirror != 0 else { return context }
        var turn: SearchTurn = context.turn
        if turn.isPassing {
            turn = .nobody
            for slot in 0..<bounds.members where context.turn.includes(slot) {
                turn = turn.adding(mirrors[mirror][slot])
            }
        }
        return SearchContext(
            context.network.map { image(ofInput: $0, mirror) }, context.budget, turn)
    }

    /// A move for which the assumptions of the reductions have been checked.
    @inline(__always)
    mutating func searchedMove(_ member: UInt32, _ input: UInt32) throws(SearchStop) -> Move {
        let result: Move = try move(member, input)
        if !result.isSearched { try checkImages(of: result, member, input) }
        return result
    }

    @inline(never) private mutating func checkImages(
        of original: Move, _ member: UInt32, _ input: UInt32
    ) throws(SearchStop) {
        guard !isFrozen else { throw .unknown }
        var images: [UInt32] = []
        for mirror in mirrors.indices {
            let (member, input) = (image(ofMember: member, mirror), image(ofInput: input, mirror))
            let sent = Set(lists[original.sent].map { image(ofInput: $0, mirror) })
            guard var result = try? move(member, input), Set(lists[result.sent]) == sent else {
                throw .unsound(.symmetry)
            }
            if options.reductions.contains(.staleMessages),
                memberFacts[Int(result.member)].stage < memberFacts[Int(member)].stage
            {
                throw .unsound(.staleMessages)
            }
            for message in lists[result.sent] where !inputFacts[Int(message)].isSearched {
                inputFacts[Int(message)].isSearched = true
                searchedMessages.append(message)
            }
            result.isSearched = true
            known.set(member, input, to: result)
            images.append(result.member)
        }
        try admit(images)
    }

    /// Lets the search meet a member's state, given its image under each mirror.
    mutating func admit(_ images: [UInt32]) throws(SearchStop) {
        if lists[memberFacts[Int(images[0])].images].elementsEqual(images) { return }
        let original: SearchMember = members[images[0]]
        for (mirror, member) in zip(mirrors, images) {
            let own: [UInt32] = mirrors.compactMap { mirrors.firstIndex(of: mirror.then($0)) }
                .map { images[$0] }
            if memberFacts[Int(member)].images.isEmpty {
                let inputs: [UInt32] = members[member].inputs
                    .filter { $0.bound.map { bounds[$0] > 0 } ?? true }.map { number($0) }
                memberFacts[Int(member)].inputs = list(inputs)
                memberFacts[Int(member)].images = list(own)
                if original.raft.term <= bounds[.terms] { searchedMembers.append(member) }
            }
            guard lists[memberFacts[Int(member)].images].elementsEqual(own),
                members[member].looks(like: original, in: mirror)
            else { throw .unsound(.symmetry) }
        }
    }
}

extension SearchMember {
    /// Whether the checks see the same in both, apart from the names.
    fileprivate func looks(like other: SearchMember, in mirror: SearchMirror) -> Bool {
        func numbers(_ member: SearchMember) -> [UInt64] {
            [
                member.stage, member.raft.term, member.raft.commitIndex, member.raft.appliedIndex,
                member.raft.firstIndex,
            ]
        }
        let entries: [Entry] = other.written.entries.map { mirror($0) }
        return numbers(self) == numbers(other) && raft.role == other.raft.role
            && raft.membership == mirror(other.raft.membership) && written.entries == entries
    }
}
