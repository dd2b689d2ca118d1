/// For a search of all states, in which any timer may fire at any moment instead of by ticks.
extension Raft {
    /// The election timer fires: a leader steps down, and another member campaigns.
    public mutating func fireElectionTimer() {
        if role == .leader { becomeFollower(term: term, leader: 0) } else { campaign() }
    }

    /// A leader sends heartbeats, and stops waiting for snapshots to be installed.
    public mutating func fireHeartbeatTimer() {
        for peer in peers { snapshotSent(to: peer.id, succeeded: false) }
        sendHeartbeats()
    }

    /// Makes values equal that differ only in their timers and in how their writes are numbered.
    /// A follower then listens to candidates, and a leader takes all members to be alive.
    ///
    /// - Parameter pending: the newest write, unless it is durable. It is renumbered, and the marks
    ///   of earlier writes become invalid.
    public mutating func forgetTime(pending: inout WriteMark?) {
        timeout = ElectionTimeout(ticksMin: configuration.electionTicksMin, seed: 0)
        electionElapsed = role == .leader ? 0 : configuration.electionTicksMin
        for slot in peers.indices { peers[slot].forgetTime() }
        let (durable, newest) = (persistedNumber, writeNumber)
        func renumbered(_ number: UInt64) -> UInt64 {
            number <= durable ? 0 : number < newest ? 1 : 2
        }
        (persistedNumber, hardStateNumber, writeNumber) = (0, 0, renumbered(newest))
        replacedNumber = renumbered(replacedNumber)
        ballotNumber = ballotNumber.map(renumbered)
        pending?.number = writeNumber
    }
}
