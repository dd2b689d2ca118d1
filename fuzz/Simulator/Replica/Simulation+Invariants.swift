import Keyspace
import Raft
import ReplicaCore
import WriteAheadLog

/// What the checks are told, from calls that cannot throw as well.
extension Simulation {
    /// Raft's checks name members by their ids, but traces and reports show replicas.
    func namingReplicas(in violation: Violation) -> Violation {
        let numbers: [UInt64] = violation.message.split { !$0.isNumber }.compactMap { UInt64($0) }
        let names: String =
            replicas.filter { $0.lastMemberID != 0 && numbers.contains($0.lastMemberID) }
            .map { "member \($0.lastMemberID) is replica \($0.number)" }.joined(separator: ", ")
        guard !names.isEmpty else { return violation }
        return Violation(kind: violation.kind, message: "\(violation.message) (\(names))")
    }

    func checkCore(_ core: ReplicaCore, _ replica: SimulatedReplica) throws(Violation) {
        do throws(BrokenInvariant) { try core.checkInvariants() } catch {
            throw .correctness("invariant of replica \(replica.number): \(error)")
        }
    }

    func checkCommit(_ raft: Raft, _ process: SimulatedProcess) throws(Violation) {
        var logs: [(member: UInt64, log: LogMirror)] = []
        for replica in replicas {
            let member = replica.process?.core.memberID ?? replica.lastMemberID
            logs.append((member, replica.durable))
            logs += replica.lostLogs
        }
        do throws(Violation) {
            try invariants.committed(raft, before: process.membership, committed, durable: logs)
        } catch {
            if !holdsBack(error) { throw error }
        }
        try acknowledgements.committed(raft, before: process.membership)
    }

    func checkWritten(_ entries: [Entry], _ previousTerm: UInt64?, _ replica: SimulatedReplica) {
        guard violation == nil else { return }
        do throws(Violation) {
            try invariants.wrote(entries, by: replica.number, after: previousTerm)
        } catch {
            violation = error
        }
    }

    /// After what may have taken away what a rebuild of the state begins with.
    ///
    /// The state is not compared where it is to be replaced: while a peer's snapshot is installed,
    /// behind a lost tail, and where none is shown.
    func checkReach(_ replica: SimulatedReplica) {
        guard violation == nil, let environment = replica.process?.environment else { return }
        let isKept = environment.installing == nil && !replica.hasLostTail
        let snapshots: [UInt64]
        do throws(ReplicaFailure) {
            snapshots = try replica.directory.snapshotIndexes()
        } catch {
            violation = .correctness("no snapshot files of \(replica.number): \(error)")
            return
        }
        do throws(Violation) {
            let released: UInt64 = environment.log.releasedIndex
            if isKept, let committed = environment.keyspace?.committedState {
                try LogReach.check(
                    replica.number, released: released, committed: committed.appliedIndex)
            }
            guard !replica.reliesOnPeers else { return }
            try LogReach.check(
                replica.number, released: released, snapshots: snapshots,
                applied: isKept ? environment.keyspace?.appliedIndex : nil)
        } catch {
            violation = error
        }
    }

    func checkJoining(_ replica: SimulatedReplica, as id: UInt64) {
        guard violation == nil else { return }
        do throws(Violation) {
            try MemberInvariants.checkJoining(
                replica.number, as: id, in: committed.membership)
        } catch {
            violation = error
        }
    }

    func checkMembers(_ members: [ReplicaMember]) {
        guard violation == nil else { return }
        do throws(Violation) { try MemberInvariants.check(members) } catch { violation = error }
    }

    func checkPromise(_ message: Message, _ replica: SimulatedReplica) {
        guard violation == nil else { return }
        let durable = replica.durable
        do throws(Violation) {
            try invariants.sent(
                message, durable: (durable.term, durable.vote, durable.lastIndex))
        } catch {
            if !holdsBack(error) { violation = error }
        }
    }
}
