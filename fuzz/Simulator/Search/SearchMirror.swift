import Raft

/// A renaming of the members under which the search's first state stays the same.
struct SearchMirror: Equatable {
    /// The new slot of each member.
    private var slots: SIMD8<UInt8> = [0, 1, 2, 3, 4, 5, 6, 7]

    /// All that permute the followers and the learners among themselves. The first changes nothing.
    static func all(_ bounds: SearchBounds) -> [SearchMirror] {
        var mirrors: [SearchMirror] = [SearchMirror()]
        for slot in 1..<bounds.members {
            let first: Int = slot < bounds[.voters] ? 1 : bounds[.voters]
            mirrors += (first..<slot).flatMap { other in
                var swap = SearchMirror()
                (swap.slots[slot], swap.slots[other]) = (UInt8(other), UInt8(slot))
                return mirrors.map { $0.then(swap) }
            }
        }
        return mirrors
    }

    subscript(slot: Int) -> Int { Int(slots[slot]) }

    func then(_ other: SearchMirror) -> SearchMirror {
        var both = SearchMirror()
        for slot in slots.indices { both.slots[slot] = other.slots[self[slot]] }
        return both
    }

    func callAsFunction(_ id: UInt64) -> UInt64 { UInt64(self[Int(id) - 1]) + 1 }

    func callAsFunction(_ members: Membership) -> Membership {
        func renamed(_ ids: [UInt64]) -> [UInt64] { ids.map { self($0) } }
        return Membership(
            voters: renamed(members.voters), outgoing: renamed(members.outgoing),
            learners: renamed(members.learners), joining: renamed(members.joining))
    }

    func callAsFunction(_ change: MembershipChange) -> MembershipChange {
        MembershipChange(change.steps.map { MembershipChange.Step($0.action, self($0.id)) })
    }

    func callAsFunction(_ entry: Entry) -> Entry {
        var image: Entry = entry
        if let change = entry.memberChange { image.payload = self(change).encoded() }
        return image
    }

    func callAsFunction(_ input: SearchInput) -> SearchInput {
        if case .change(let change) = input { return .change(self(change)) }
        guard var message = input.message else { return input }
        (message.from, message.to) = (self(message.from), self(message.to))
        switch message.body {
        case .append(let index, let term, let entries, let commit):
            message.body = .append(
                prevIndex: index, prevTerm: term, entries: entries.map { self($0) }, commit: commit)
        case .installSnapshot(var meta):
            meta.membership = self(meta.membership)
            message.body = .installSnapshot(meta)
        default: break
        }
        return .message(message)
    }
}
