import Basics
import Keyspace
import Raft

extension ReplicaCore {
    /// As leader: begins with what is asked for. Changes are taken one by one.
    func beginMemberChange(
        _ request: MemberRequest, deadline: MonotonicTime,
        _ done: @escaping @Sendable (Result<Int64, StoreError>) -> Void
    ) {
        guard changes.task == nil else {
            let text = "etcdserver: another change of members is under way"
            return done(.failure(StoreError(.failedPrecondition, text)))
        }
        changes.task = MemberTask(request: request, deadline: deadline, done: done)
        advanceMembers()
    }

    private func goal(of request: MemberRequest) throws(StoreError) -> MemberTask.Goal {
        switch request {
        case .add(var member, let staysLearner):
            member.id = freshID()
            if member.name.isEmpty { member.name = member.peerAddress }
            try checkNew(member)
            return .isMember(member, staysLearner: staysLearner)
        case .remove(let id):
            guard cluster.membership.contains(id) else { throw .memberNotFound }
            return .isGone(id)
        case .promote(let id):
            guard cluster.membership.contains(id) else { throw .memberNotFound }
            guard cluster.membership.learners.contains(id) else { throw .notLearner }
            guard raft?.progress.contains(where: { $0.id == id && $0.hasCaughtUp }) ?? false else {
                throw .learnerNotReady
            }
            return .isVoter(id)
        case .update(let id, let host, let port):
            guard var member = cluster.member(id) else { throw .memberNotFound }
            guard !isTaken(host, port, except: id) else { throw .peerURLExists }
            if member.name == member.peerAddress { member.name = "\(host):\(port)" }
            member.peerHost = host
            member.peerPort = port
            return .isKnownAs(member)
        case .set(let members): return try goal(ofSetting: members)
        case .replace(let name): return try goal(ofReplacing: name)
        }
    }

    private func goal(ofSetting members: [ReplicaMember]) throws(StoreError) -> MemberTask.Goal {
        guard !members.isEmpty else {
            throw StoreError(.invalid, "etcdserver: nobody would be left")
        }
        var ids: [UInt64] = []
        var newcomers: [ReplicaMember] = []
        for var member in members {
            if let known = cluster.member(named: member.name) {
                ids.append(known.id)
                continue
            }
            guard member.peerPort != 0 else {
                throw StoreError(.notFound, "etcdserver: member not found: \(member.name)")
            }
            member.id = freshID()
            try checkNew(member)
            ids.append(member.id)
            newcomers.append(member)
        }
        guard members.isUnique(by: \.name) else { throw .memberExists }
        guard newcomers.isUnique(by: \.peerAddress) else { throw .peerURLExists }
        return .are(ids.sorted(), newcomers: newcomers)
    }

    private func goal(ofReplacing name: String) throws(StoreError) -> MemberTask.Goal {
        var known = cluster.member(named: name)
        if known == nil { known = settings.members.first { $0.name == name } }
        guard var member = known else { throw .memberNotFound }
        if let old = cluster.member(named: name) {
            // Asked for again while the first replacement is under way: that one is waited for.
            if cluster.membership.joining.contains(old.id) { return .isReplaced(old) }
            guard old.id != memberID, !isResponsive(old.id) else {
                throw StoreError(.failedPrecondition, "\(name) is in good order")
            }
            if cluster.membership.learners.contains(old.id) {
                member.id = freshID()
                return .isLearnerReplaced(member)
            }
        }
        member.id = freshID()
        return .isReplaced(member)
    }

    /// A member that hangs stays connected. Only a leader can tell it from one that works.
    func isResponsive(_ member: UInt64) -> Bool {
        environment.isUp(member) && raft?.isSilent(member) != true
            && !stalls.isStalled(follower: member)
    }

    private func checkNew(_ member: ReplicaMember) throws(StoreError) {
        guard !isTaken(member.peerHost, member.peerPort, except: member.id) else {
            throw .peerURLExists
        }
        guard cluster.member(named: member.name) == nil else { throw .memberExists }
    }

    private func isTaken(_ host: String, _ port: Int, except id: UInt64) -> Bool {
        peers.addressed.members.contains {
            $0.id != id && $0.peerHost == host && $0.peerPort == port
        }
    }

    /// Every change that this replica makes is proposed here. It does nothing while an earlier one
    /// is open, and throws if the members would be left without a quorum or without a server.
    private func propose(_ change: MembershipChange) throws(StoreError) {
        guard let raft, raft.canChangeMembers else { return }
        guard raft.keepsQuorum(after: change, isUp: isResponsive) else {
            throw .notEnoughStarted
        }
        let next: Membership = raft.membership.applying(change)
        let staying: [UInt64] = next.voters
        let hasServer: Bool = staying.contains {
            ($0 == memberID ? settings.leaderPriority : priority(of: $0)) >= 0
        }
        let isReplacing: Bool = if case .replace? = changes.task?.request { true } else { false }
        guard hasServer || isReplacing || raft.membership.voters.allSatisfy(staying.contains) else {
            throw StoreError(
                .failedPrecondition, "only witnesses would be left, and they serve no clients")
        }
        guard next.voters == raft.membership.voters || hasSynced(quorumOf: next) else { return }
        if case .accepted? = self.raft?.proposeMembership(change) { changes.task?.syncProbe = nil }
    }

    /// Whether a quorum has synced an entry that was appended for this step. A disk that has only
    /// just begun to hang, or hangs in an idle cluster, is not known to be stalled yet.
    private func hasSynced(quorumOf next: Membership) -> Bool {
        if RaftMutant.isOn(.changeUnguarded) { return true }
        guard let index: UInt64 = changes.task?.syncProbe else {
            changes.task?.syncProbe = raft?.appendSyncProbe()
            return false
        }
        return next.isQuorum { raft?.durableIndex(of: $0) ?? 0 >= index }
    }

    /// An id that no member ever had.
    private func freshID() -> UInt64 {
        changes.idsMade += 1
        var random = SeededRandom(seed: settings.seed ^ now.nanoseconds &+ changes.idsMade)
        while true {
            let id = random.next()
            if id != 0, cluster.member(id) == nil { return id }
        }
    }

    /// As leader: a member that was added by its address alone, as etcd's clients do it, has come
    /// and said what it is called. From now on everybody knows it by that name.
    private func nameNewcomer() {
        // Every tick asks; whoever does not lead needs no copy of Raft to know.
        guard raft?.role == .leader, raft?.canChangeMembers == true else { return }
        for var member in cluster.members where member.name == member.peerAddress {
            let name = member.id == memberID ? settings.name : peers.hellos[member.id]?.name
            guard let name, cluster.member(named: name) == nil else { continue }
            member.name = name
            try? propose(MemberTask.renewal(of: member, in: cluster.membership))
            return
        }
    }

    /// Takes the next step, if the last one is done.
    func advanceMembers() {
        guard var task = changes.task, let raft else { return nameNewcomer() }
        if task.goal == nil, raft.canChangeMembers {
            do throws(StoreError) {
                task.goal = try goal(of: task.request)
                changes.task = task
            } catch {
                changes.task = nil
                return task.done(.failure(error))
            }
        }
        switch task.next(cluster, raft.progress) {
        case .done(let id):
            changes.task = nil
            task.done(.success(Int64(bitPattern: id)))
        case .wait where task.deadline <= now, .propose where task.deadline <= now:
            changes.task = nil
            task.done(.failure(.timeout))
        case .propose(let change):
            do throws(StoreError) { try propose(change) } catch {
                // A new leader may not have heard from every member that runs.
                let since: UInt64 = task.refusedAtTick ?? ticks
                changes.task?.refusedAtTick = since
                if error == .notEnoughStarted, ticks < since + 2 * electionTicks { return }
                changes.task = nil
                task.done(.failure(error))
            }
        case .wait: break
        }
    }
}
