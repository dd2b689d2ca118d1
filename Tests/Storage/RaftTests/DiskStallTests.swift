import Raft
import Testing

/// A leader whose disk takes no more writes.
@Suite struct DiskStallTests {
    /// The others commit without it: it hands over early enough for another to lead before an
    /// election timeout is over, also if its last write became durable just before the stall.
    @Test(arguments: [4, 5, 6, 10, 20]) func handsOverWithinAnElectionTimeout(ticks: Int) throws {
        var leader = StalledLeader(electionTicks: ticks)
        leader.acknowledge(3)
        let taken = leader.ticksToHandOver(of: ticks)
        #expect(try #require(taken) < ticks)
    }

    /// The others' disks are as slow, or one and the same with it, and come first by less than it
    /// took them.
    @Test func waitsForDisksAsSlow() {
        var leader = StalledLeader(electionTicks: 10)
        #expect(leader.ticksToHandOver(of: 8) == nil)
        leader.acknowledge(3)
        #expect(leader.ticksToHandOver(of: 30) == 14)
    }

    /// They came first by more than that, and wait for their disks as well: a new leader would.
    @Test func waitsForOthersThatWait() {
        var leader = StalledLeader(electionTicks: 10)
        leader.acknowledge(3)
        leader.propose()
        #expect(leader.ticksToHandOver(of: 40) == nil)
        leader.acknowledge(4)
        #expect(leader.ticksToHandOver(of: 35) == nil)
    }

    /// A stall of theirs is forgotten, by and by.
    @Test func forgetsOldStalls() {
        var leader = StalledLeader(electionTicks: 10)
        #expect(leader.ticksToHandOver(of: 9) == nil)
        leader.acknowledge(3)
        leader.persist()
        #expect(leader.ticksToHandOver(of: 250) == nil)
        leader.propose()
        leader.acknowledge(4)
        #expect(leader.ticksToHandOver(of: 30) == 8)
    }

    /// Their answers take more than a tick, and at many ticks something is on its way.
    @Test(arguments: [6, 10]) func handsOverToOthersThatAreFarAway(ticks: Int) {
        var leader = StalledLeader(electionTicks: ticks)
        leader.acknowledge(3)
        var isHandedOver = false
        for index in 4..<UInt64(4 + ticks / 2) where !isHandedOver {
            leader.propose()
            let early = leader.ticksToHandOver(of: 1)
            leader.acknowledge(index)
            isHandedOver = early != nil || leader.ticksToHandOver(of: 1) != nil
        }
        #expect(isHandedOver)
    }
}

/// Member 1 of three, which leads. Its second write of an entry, that of entry 3, is on its way to
/// the disk, and so are all after it until `persist`.
private struct StalledLeader {
    private var raft: Raft
    private var mark: WriteMark?

    init(electionTicks: Int) {
        raft = Raft(
            Raft.Configuration(id: 1, electionTicksMin: electionTicks, seed: 1),
            Raft.InitialState(membership: Membership(voters: [1, 2, 3])))
        raft.campaign()
        for body in [Message.Body.preVoteResponse(granted: true), .voteResponse(granted: true)] {
            raft.step(Message(from: 2, to: 1, term: 1, body: body))
            drain(&raft)
        }
        _ = raft.propose([[1]])
        drain(&raft)
        acknowledge(2)
        propose()
    }

    mutating func propose() {
        _ = raft.propose([[2]])
        take()
    }

    mutating func acknowledge(_ index: UInt64) {
        for member in [UInt64(2), 3] {
            raft.step(Message(from: member, to: 1, term: 1, body: .appended(index: index)))
        }
        #expect(raft.commitIndex == index)
    }

    mutating func persist() {
        if let mark { raft.persisted(mark) }
        #expect(raft.persistedIndex == raft.lastIndex)
    }

    /// The others answer every heartbeat. nil if it does not hand over within so many ticks.
    mutating func ticksToHandOver(of ticksMax: Int) -> Int? {
        for ticks in 1...ticksMax {
            raft.tick()
            for member in [UInt64(2), 3] {
                raft.step(
                    Message(from: member, to: 1, term: 1, body: .heartbeatResponse(read: 0)))
            }
            if take().contains(.timeoutNow) { return ticks }
        }
        return nil
    }

    @discardableResult
    private mutating func take() -> [Message.Body] {
        var bodies: [Message.Body] = []
        while let ready = raft.takeReady() {
            bodies += ready.messages.map(\.body)
            mark = ready.mark ?? mark
        }
        return bodies
    }
}
