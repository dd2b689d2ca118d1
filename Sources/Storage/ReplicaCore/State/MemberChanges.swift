/// Members on their way into the cluster or out of it, this replica included.
struct MemberChanges {
    /// The one change that is under way. Only at a leader.
    var task: MemberTask?
    /// At most one for each learner that waits for its id. Only at a leader.
    var invitations: [PendingInvitation] = []
    /// Those that went out with the last `connect`: after a round, the confirmed ones of learners.
    var invited: [Invitation] = []
    /// Remotes that are told of their removal once this read index is confirmed. Only at a leader.
    var removalCheck: (question: UInt64, ids: [UInt64])?
    /// What an invitation of this replica has to name; 0 once it has a state.
    var joinToken: UInt64 = 0
    /// Counts ids and tokens, so that two of one round differ.
    var idsMade: UInt64 = 0

    var hasLeaderWork: Bool { task != nil || !invitations.isEmpty || removalCheck != nil }

    /// A read index came.
    mutating func confirmInvitation(_ question: UInt64) {
        guard let position = invitations.firstIndex(where: { $0.question == question }) else {
            return
        }
        invitations[position].question = nil
    }

    /// A read index will not come.
    mutating func abandoned(_ question: UInt64) {
        invitations.removeAll { $0.question == question }
        if removalCheck?.question == question { removalCheck = nil }
    }

    /// Drops a leader's work. The caller answers the task.
    mutating func resign() -> MemberTask? {
        invitations = []
        removalCheck = nil
        return task.take()
    }

    func check(isBlank: Bool) throws(BrokenInvariant) {
        try require(joinToken == 0 || isBlank, "a replica with a state waits for no invitation")
        try require(
            invitations.isUnique(by: \.invitation.memberID), "a learner has at most one invitation")
    }
}
