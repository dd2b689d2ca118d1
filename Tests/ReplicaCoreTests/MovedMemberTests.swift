import ReplicaCore
import Testing

@Suite struct MovedMemberTests {
    @Test func `A member is listed with the client URLs that it announces`() throws {
        let fixture = try CoreFixture { $0.members[1].clientURLs = ["https://old:2379"] }
        func urls(afterGreetingFrom port: Int) throws -> [String]? {
            let peer = ReplicaMember(
                id: 2, name: "replica-2", peerHost: "", peerPort: port,
                clientURLs: ["https://new:2379"])
            try fixture.step([.greeted(peer)])
            return fixture.environment.status.members.first { $0.id == 2 }?.clientURLs
        }
        // It calls itself by another address than this replica does, perhaps behind NAT.
        #expect(try urls(afterGreetingFrom: 9) == ["https://old:2379"])
        #expect(try urls(afterGreetingFrom: 2) == ["https://new:2379"])
    }
}
