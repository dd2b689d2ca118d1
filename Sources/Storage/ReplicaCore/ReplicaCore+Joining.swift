import Basics
import Raft

extension ReplicaCore {
    /// A peer dialled this replica, and is connected.
    ///
    /// A replica that is empty, or so far behind that its members are not those of today, is sent
    /// what it lacks by a leader that it does not know, and has to answer it: etcd's remotes.
    func greeted(by peer: ReplicaMember) {
        if peers.hellos[peer.id] != peer {
            peers.hellos[peer.id] = peer
            readdress()
        }
        guard cluster.member(peer.id) == nil else { return }
        var peer = peer
        readdress(&peer)
        peers.addRemote(peer)
        connect()
    }

    // MARK: A replica without data

    /// Whether this replica may take up an id: it has none, or promised nothing under the one that
    /// it has, which may have become nobody's since.
    private var mayJoin: Bool { raft?.mayChangeID ?? true }

    /// Chooses the token of the next invitation, or none. Whoever dials hears of it.
    func renewJoinToken() {
        changes.idsMade += 1
        var random = SeededRandom(seed: settings.seed &+ now.nanoseconds ^ changes.idsMade)
        changes.joinToken = mayJoin ? max(1, random.next()) : 0
        environment.setOwnID(memberID, joinToken: changes.joinToken)
    }

    /// A leader that dialled this replica lets it take up an id.
    func invited(by peer: ReplicaMember, _ invitation: Invitation) throws(ReplicaFailure) {
        guard invitation.token == changes.joinToken, changes.joinToken != 0, mayJoin else { return }
        try environment.join(as: invitation.memberID)
        memberID = invitation.memberID
        if raft == nil {
            raft = Raft(raftConfiguration(), Raft.InitialState(membership: Membership(voters: [])))
        } else {
            raft?.changeID(to: memberID)
        }
        renewJoinToken()
        greeted(by: peer)
    }

    // MARK: The leader

    /// A peer that this replica dialled has no data, and waits for an invitation with that token.
    ///
    /// A voter that lost its directory must not come back under its id: what it promised is
    /// forgotten. Only a leader knows that nobody has made a voter of a learner, and only one that
    /// a quorum confirms after the token was made: a later leader makes a voter of the learner when
    /// it has heard from it, hence from a process that knows the token, or from one after that.
    func found(_ peer: UInt64, waitingWith token: UInt64) {
        let invitation = Invitation(memberID: peer, token: token)
        guard isLearner(peer), !changes.invitations.contains(where: { $0.invitation == invitation })
        else { return }
        raft?.memberBegins(peer)
        let question = reads.ask([])
        changes.invitations.removeAll { $0.invitation.memberID == peer }
        changes.invitations.append(PendingInvitation(invitation: invitation, question: question))
        raft?.readIndex(question)
    }

    /// The invitations that go out with the next connections.
    var openInvitations: [Invitation] {
        // Every round asks.
        if changes.invitations.isEmpty { return [] }
        return changes.invitations.filter { $0.question == nil }.map(\.invitation)
            .filter { isLearner($0.memberID) }
    }

    private func isLearner(_ id: UInt64) -> Bool {
        // Not Raft's whole state: every round would make a copy of it.
        guard raft?.role == .leader, let members = raft?.membership else { return false }
        return cluster.membership.learners.contains(id) && members.learners.contains(id)
            && !members.isVoter(id)
    }

    // MARK: Who was removed and does not know

    /// Those who dial as members that they are no more: they were not there when they were removed.
    ///
    /// It costs them all that they have, so a quorum has to confirm first, after they dialled, that
    /// this replica leads: then everything that is committed is applied here, and none of it says
    /// that they are members.
    func askStrangersAway() {
        guard !peers.remotes.isEmpty, changes.removalCheck == nil, ticks % 10 == 0,
            raft?.role == .leader
        else {
            return
        }
        let ids = peers.remotes.map(\.id).filter {
            $0 != 0 && isStranger($0) && environment.isUp($0)
        }
        guard !ids.isEmpty else { return }
        let question = reads.ask([])
        changes.removalCheck = (question, ids)
        raft?.readIndex(question)
    }

    func sendStrangersAway(_ question: UInt64) {
        guard let check = changes.removalCheck, check.question == question else { return }
        changes.removalCheck = nil
        for id in check.ids where isStranger(id) {
            environment.send([.removal(of: id)], to: id)
        }
    }

    private func isStranger(_ id: UInt64) -> Bool {
        guard let raft, raft.canChangeMembers else { return false }
        return !raft.membership.contains(id) && cluster.member(id) == nil
    }

    // MARK: Connections

    private static let farewellTicks: UInt64 = 4

    /// A change is about to take members out. Connections to them, and this replica if it is one of
    /// them, go on for some ticks, so that what is said last arrives: who is out, and what became
    /// of what they asked for.
    func noteRemovals(after next: Membership) {
        for member in peers.addressed.members where !next.contains(member.id) {
            peers.leavers.append(Leaver(member: member, untilTick: ticks + Self.farewellTicks))
        }
    }

    /// Everybody to be connected with. None of the remotes is a voter here: only connections are
    /// made of them.
    func connect() {
        peers.dropRemotesThatJoined()
        changes.invited = openInvitations
        environment.setMembers(peers.all, invitations: changes.invited)
    }

    func dismissLeavers() throws(ReplicaFailure) {
        guard peers.leavers.contains(where: { $0.untilTick <= ticks }) else { return }
        if peers.leavers.contains(where: { $0.member.id == memberID && $0.untilTick <= ticks }) {
            throw .removed(settings.directory)
        }
        peers.leavers.removeAll { $0.untilTick <= ticks }
        connect()
    }
}
