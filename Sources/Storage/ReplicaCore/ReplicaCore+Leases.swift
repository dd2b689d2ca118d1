import Basics
import Keyspace
import Raft

extension ReplicaCore {
    /// A new leader takes the leases over once it has applied what earlier leaders committed: the
    /// first entry of its own term comes behind all of that. What it has committed itself since may
    /// wait: under load there is always some.
    func activateLessor() {
        // Without a copy of Raft: every round comes by.
        guard !leases.isActive, divergence == nil, raft?.role == .leader,
            keyspace.appliedTerm == raft?.term
        else { return }
        guard case .success(let stored) = keyspace.leases() else { return }
        leases.lessor.promote(
            stored, now: now, extendMilliseconds: settings.electionMilliseconds * 2)
        leases.isActive = true
        submitQuestions()
    }

    /// As leader: renews a lease, or says how long it has. False if that cannot be said yet.
    ///
    /// A leader that was stopped, or is cut off, may have a successor, who ends leases by its own
    /// clock from its election on and knows of no renewal here. So a quorum must have confirmed the
    /// leadership since the request or within an election timeout; a new leader gives two on top.
    func answerLease(_ question: inout PendingQuestion) -> Bool {
        guard leases.isActive else { return false }
        if leases.leadership.isDue(now, settings.electionMilliseconds) {
            let token = reads.ask([])
            leases.leadership.asked = (token, now)
            raft?.readIndex(token)
        }
        let arrived: MonotonicTime = question.arrived ?? now
        question.arrived = arrived
        guard leases.leadership.covers(arrived, now, settings.electionMilliseconds) else {
            return false
        }
        switch question.question {
        case .leaseKeepAlive(let id):
            switch leases.lessor.keepAlive(id: id, now: now) {
            case .none: return denyLease(&question)
            case .done(let seconds):
                settings.metrics.leasesRenewed.add()
                question.done(.success(seconds))
            case .pending: leases.renewals[id, default: []].append(question)
            }
        case .leaseRemaining(let id):
            guard let seconds = leases.lessor.remainingSeconds(id: id, now: now) else {
                return denyLease(&question)
            }
            question.done(.success(seconds))
        case .changeMembers, .transferLeadership: break
        }
        return true
    }

    /// A lease that is not here may have been granted all the same: a leader with a slow disk
    /// applies later than followers, who have answered the grant. False until this one has, too.
    private func denyLease(_ question: inout PendingQuestion) -> Bool {
        let committed = question.committed ?? raft?.commitIndex ?? 0
        question.committed = committed
        guard keyspace.appliedIndex >= committed else { return false }
        question.done(.failure(.leaseNotFound))
        return true
    }

    /// Renewals that the followers do not know of are asked of the next leader again.
    func resignLeases() {
        queued.questions += leases.resign()
    }

    /// What is left of a lease, 0 if there is none; nil where that is not known.
    public func knownSeconds(ofLease id: Int64) -> Int64? {
        leases.isActive ? leases.lessor.remainingSeconds(id: id, now: now) ?? 0 : nil
    }

    func noteLease(_ command: Command, _ result: CommandResult) {
        guard leases.isActive else { return }
        switch (command, result) {
        case (.leaseGrant, .lease(.success(let lease))):
            leases.lessor.granted(id: lease.id, ttlSeconds: lease.grantedTTLSeconds, now: now)
        case (.leaseRevoke(let id), .revision(.success)):
            leases.lessor.revoked(id: id)
            for question in leases.renewals.removeValue(forKey: id) ?? [] {
                question.done(.failure(.leaseNotFound))
            }
        case (.leaseCheckpoint(let told), _):
            for lease in told {
                guard let seconds = leases.lessor.checkpointed(lease) else { continue }
                for question in leases.renewals.removeValue(forKey: lease.id) ?? [] {
                    settings.metrics.leasesRenewed.add()
                    question.done(.success(seconds))
                }
            }
        default:
            break
        }
    }

    /// Revokes that are under way at once.
    private static let revokesMax = 2000
    /// With each tick, however many writes are under way: locks of the dead must come free.
    private static let revokesMin = 100

    /// After so long a lease is tried again whose keys there was no room to delete.
    private static let unfitMilliseconds: UInt64 = 10_000

    /// A client's renewal may have come while a long round ran, by whose end nothing proves any
    /// more that this replica leads. It counts before the lease ends.
    private var isRenewalWaiting: Bool {
        !queued.questions.isEmpty && !leases.leadership.isFresh(now, settings.electionMilliseconds)
    }

    /// Proposes the end of leases whose time is up, and tells followers of the remaining times.
    func expireLeases() {
        guard leases.isActive, raft?.role == .leader else { return }
        // Renewals from before the last proof have been answered.
        guard let horizon = isRenewalWaiting ? leases.leadership.begun : now else { return }
        // In steps: with a tick, and the next ones when some of the last are applied, so that
        // clients' writes get between.
        let backlog = (self.raft?.lastIndex ?? 0) - keyspace.appliedIndex
        let limit = max(Self.revokesMin, Self.revokesMax - Int(clamping: backlog))
        var (expired, unfit): ([Int64], [Int64]) = ([], [])
        for id in leases.lessor.expired(now: horizon, limit: limit) {
            if admitsGrowth(of: .leaseRevoke(id: id)) {
                expired.append(id)
            } else {
                unfit.append(id)
                settings.notice(
                    "lease \(String(id, radix: 16)) has expired, and waits for space to delete"
                        + " its keys"
                )
            }
        }
        leases.lessor.notEnded(unfit, now: now.advanced(milliseconds: Self.unfitMilliseconds))
        var payloads = expired.map { Command.leaseRevoke(id: $0).encode() }
        let checkpoints = leases.lessor.checkpoints(now: now)
        if !checkpoints.isEmpty { payloads.append(Command.leaseCheckpoint(checkpoints).encode()) }
        for index in payloads.indices { stamp(&payloads[index]) }
        guard !payloads.isEmpty else { return }
        if case .accepted? = raft?.propose(payloads) {
            settings.metrics.leasesExpired.add(expired.count)
            return
        }
        leases.lessor.notEnded(expired, now: now)
        leases.lessor.notTold(checkpoints)
    }
}
