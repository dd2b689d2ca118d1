import Raft

/// Linearizable reads on a cluster's only member, without this core.
///
/// Such a replica answers a write only after applying it, and nobody else has a state to show. Once
/// it has applied all that was committed before, its keyspace is therefore never behind anything
/// that a client has seen. That ends before the first entry is sent to a new member.
extension ReplicaCore {
    func setAlone(_ new: Bool) {
        guard new != isAlone else { return }
        isAlone = new
        environment.publish(isAlone: new)
    }

    func reviewAloneAfterRound() {
        guard raft?.leadsAlone == true, isStateKnown, !space.isAside else { return setAlone(false) }
        // A former member may have applied what is committed, and an earlier process too.
        if raft?.appliedIndex == raft?.commitIndex { setAlone(true) }
    }
}
