import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

@Suite struct MemberGuardTests {
    private static let withoutTheSecond: [MemberRequest] = [
        .remove(2),
        .set(
            [1, 3].map { ReplicaMember(id: 0, name: "replica-\($0)", peerHost: "", peerPort: 0) }),
    ]

    private func leader() throws -> CoreFixture {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.acknowledge()
        return fixture
    }

    @Test(arguments: withoutTheSecond, [false, true])
    func noChangeReliesOnAMemberThatIsAway(request: MemberRequest, hangs: Bool) throws {
        let fixture = try leader()
        if !hangs {
            try fixture.step([fixture.message(from: 3, .heartbeatResponse(read: 0))])
            fixture.environment.down = [3]
        }
        let answer = try fixture.ask(.changeMembers(request))
        try fixture.tick(13) { [fixture.message(.heartbeatResponse(read: 0))] }
        #expect(answer.withLock { $0 } == .failure(.notEnoughStarted))
        #expect(fixture.core.raft?.membership.voters == [1, 2, 3])
    }

    @Test(arguments: withoutTheSecond) func aNewLeaderWaitsForAnswers(request: MemberRequest) throws
    {
        let fixture = try leader()
        _ = try fixture.ask(.changeMembers(request))
        try fixture.tick { [fixture.message(from: 3, .heartbeatResponse(read: 0))] }
        try fixture.tick { [fixture.message(from: 3, .appended(index: 2))] }
        #expect(fixture.core.raft?.membership.voters == [1, 3])
    }

    @Test func newcomersDifferFromEachOther() throws {
        let twins = ["x", "y"].map { ReplicaMember(id: 0, name: $0, peerHost: "", peerPort: 9) }
        let answer = try leader().ask(.changeMembers(.set(twins)))
        #expect(answer.withLock { $0 } == .failure(.peerURLExists))
    }

    @Test(arguments: [1, 70]) func aMemberThatHangsCanBeReplaced(ticks: Int) throws {
        let fixture = try leader()
        try fixture.tick(ticks) { [fixture.message(.heartbeatResponse(read: 0))] }
        _ = try fixture.ask(.changeMembers(.replace(name: "replica-3")))
        try fixture.acknowledge()
        try fixture.tick()
        #expect(fixture.core.raft?.membership.contains(3) == (ticks == 1))
    }
}
