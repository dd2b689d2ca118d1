import Raft
import ReplicaCore
import TestSupport
import Testing

@Suite struct MovedMemberTests {
    private func port(of id: UInt64, _ fixture: CoreFixture) -> Int? {
        fixture.environment.status.members.first { $0.id == id }?.peerPort
    }

    private func move(_ id: UInt64, to port: Int, _ fixture: CoreFixture, index: UInt64 = 1) throws
    {
        let member = ReplicaMember(id: id, name: "replica-\(id)", peerHost: "", peerPort: port)
        let change = MembershipChange.addVoter(id, context: member.encoded())
        let entry = Entry(term: 1, index: index, kind: .membership, payload: change.encoded())
        try fixture.step([
            fixture.message(
                .append(
                    prevIndex: index - 1, prevTerm: min(1, index - 1), entries: [entry],
                    commit: index))
        ])
    }

    @Test(arguments: [(true, 9), (false, 3)])
    func `An update overrides the configuration where stored addresses count`(
        isStored: Bool, expected: Int
    ) throws {
        let scratch = TemporaryDirectory()
        for start in 0..<2 {
            let fixture = try CoreFixture(in: scratch) { $0.followsStoredAddresses = isStored }
            defer { fixture.end() }
            if start == 0 { try move(3, to: 9, fixture) }
            #expect(port(of: 3, fixture) == expected)
        }
    }

    @Test func `A member that was moved by flags alone stays there until it is updated`() throws {
        let scratch = TemporaryDirectory()
        try CoreFixture(in: scratch).end()
        let fixture = try CoreFixture(in: scratch) { settings in
            settings.followsStoredAddresses = true
            settings.members[2].peerPort = 7
        }
        defer { fixture.end() }
        #expect(port(of: 3, fixture) == 7)
        try move(3, to: 9, fixture)
        #expect(port(of: 3, fixture) == 9)
    }

    @Test func `An update back to the first address overrides the configuration too`() throws {
        let scratch = TemporaryDirectory()
        try CoreFixture(in: scratch) { $0.followsStoredAddresses = true }.end()
        for start in 0..<3 {
            let fixture = try CoreFixture(in: scratch) { settings in
                settings.followsStoredAddresses = true
                settings.members[2].peerPort = 9
            }
            defer { fixture.end() }
            if start == 0 { try move(3, to: 9, fixture) }
            if start == 1 { try move(3, to: 3, fixture, index: 2) }
            #expect(port(of: 3, fixture) == (start == 0 ? 9 : 3))
        }
    }

    @Test func `A member that does not answer is also dialled where it says it is`() throws {
        let fixture = try CoreFixture { $0.followsStoredAddresses = true }
        defer { fixture.end() }
        fixture.environment.down = [3]
        try fixture.step([
            .greeted(ReplicaMember(id: 3, name: "replica-3", peerHost: "", peerPort: 9))
        ])
        for expected in [9, 3, 9] {
            try fixture.tick(40)
            #expect(fixture.environment.dialled.first { $0.id == 3 }?.peerPort == expected)
        }
        #expect(port(of: 3, fixture) == 3)
    }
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
