/// Members that know nothing: those that are to be, and learners that lost what they had.
extension Raft {
    /// Without members this replica knows nothing yet: it accepts only a snapshot, which brings
    /// the members with it. So a new member starts.
    public var isBlank: Bool { membership.voters.isEmpty }

    /// Whether this replica may vote. A blank one may only if it has lost its state and kept its
    /// votes: its lost tail then stands in for its log.
    var knowsPromises: Bool { !isBlank || lost != nil }

    /// Whether this replica may still become another member: it has promised nothing as this one,
    /// and no state is on its way into it.
    public var mayChangeID: Bool { isBlank && lost == nil && installing == nil }

    /// This replica is another member from now on.
    public mutating func changeID(to id: UInt64) {
        precondition(mayChangeID, "member \(configuration.id) has promised something")
        configuration.id = id
        leader = 0
        output = Output()
    }

    /// A member begins anew, without anything that it acknowledged before. The shell calls this
    /// when it knows that, and that nothing more comes from the process before.
    public mutating func memberBegins(_ member: UInt64) {
        guard role == .leader, let slot = peers.firstIndex(where: { $0.id == member }) else {
            return
        }
        peers[slot].forget()
    }
}
