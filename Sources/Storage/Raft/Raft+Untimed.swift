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
    /// - Parameter pending: the marks that are yet to be reported as durable, the newest write's
    ///   among them. They are renumbered, and all other marks become invalid.
    public mutating func forgetTime(pending: inout [WriteMark?]) {
        timeout = ElectionTimeout(ticksMin: configuration.electionTicksMin, seed: 0)
        electionElapsed = role == .leader ? 0 : configuration.electionTicksMin
        for slot in peers.indices { peers[slot].forgetTime() }
        let (durable, newest) = (persistedNumber, writeNumber)
        let marks: [UInt64] = pending.compactMap { $0?.number }
        // The marks become 2, 4 and so on, and the writes between them get the odd numbers.
        func renumbered(_ number: UInt64) -> UInt64 {
            guard number > durable else { return 0 }
            let earlier: Int = marks.count { $0 < number }
            return 2 * UInt64(earlier) + (marks.contains(number) ? 2 : 1)
        }
        (persistedNumber, hardStateNumber, writeNumber) = (0, 0, renumbered(newest))
        replacedNumber = renumbered(replacedNumber)
        ballotNumber = ballotNumber.map(renumbered)
        pending = pending.map { mark in
            mark.map { WriteMark(number: renumbered($0.number), index: $0.index, term: $0.term) }
        }
    }

    /// Makes values equal that differ only in what an earlier role or term has left behind, and in
    /// the order in which votes arrived. Each of these fields is set again before it is read.
    public mutating func forgetEarlierRoles() {
        if role != .leader { (uncommittedBytes, membershipBarrier, lease) = (0, 0, ReadLease()) }
        if role != .candidate { ballotNumber = nil }
        if acknowledged.term < term { acknowledged = LogPosition(index: 0, term: 0) }
        ballots.sort { $0.member < $1.member }
    }
}
