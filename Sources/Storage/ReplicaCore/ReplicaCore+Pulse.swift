import Raft

/// While an entry takes long to apply, no round sends or answers a heartbeat. So that nobody takes
/// the replica for dead, it repeats a message that promises nothing.
extension ReplicaCore {
    /// Called from within the keyspace's write, as long as that makes progress.
    func showSignOfLife() {
        guard environment.isSignOfLifeDue(inRoundSince: now), let raft, raft.leader != 0,
            !space.isAside, !hasConflict
        else { return }
        let leads: Bool = raft.role == .leader
        let body: Message.Body =
            leads ? .heartbeat(commit: 0, read: 0) : .heartbeatResponse(read: 0)
        let receivers: [UInt64] = leads ? raft.progress.map(\.id) : [raft.leader]
        environment.sendAtOnce(
            receivers.map { Message(from: memberID, to: $0, term: raft.term, body: body) })
    }
}
