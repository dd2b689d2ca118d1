import Raft
import Simulator
import Testing

@Suite struct QuorumServiceTests {
    @Test func eachOfAQuorumServesBothKindsAfterTheStart() {
        let members = Membership(voters: [1, 2, 3], learners: [4])
        var service = QuorumService(from: 100)
        for member: UInt64 in [1, 2, 4] { service.served(.write, by: member, calledAt: 100) }
        for member: UInt64 in [1, 3, 4] { service.served(.read, by: member, calledAt: 100) }
        service.served(.read, by: 2, calledAt: 99)
        #expect(!service.isShown(by: members))
        service.served(.read, by: 2, calledAt: 101)
        #expect(service.isShown(by: members))
        #expect(!service.isShown(by: Membership(voters: [1, 2, 3], outgoing: [2, 3, 5])))
    }
}
