import Basics
import Disks
import Keyspace
import ReplicaCore
import Testing

/// A lone replica with 12,800 keys of one lease, on a disk with room to delete a part of them.
@Suite struct DeletionRoomTests {
    private static let lease: Int64 = 7
    private let fixture: CoreFixture

    init() throws {
        fixture = try CoreFixture(voters: 1) { $0.commitMilliseconds = 0 }
        try fixture.step([fixture.write(.leaseGrant(id: Self.lease, ttlSeconds: 5))])
        for group in UInt8(0)..<100 {
            let puts = (UInt8(0)..<128).map {
                CommitRequest.Mutation.put(key: [group, $0], value: [], lease: Self.lease)
            }
            try fixture.step([fixture.write(.commit(CommitRequest(mutations: puts)))])
        }
        try setFree(megabytes: 3)
    }

    private func setFree(megabytes: UInt64) throws {
        fixture.environment.disk = DiskSpace(freeBytes: megabytes << 20, totalBytes: 64 << 20)
        try fixture.tick(4)
    }

    private func delete(groups: Range<UInt8>) -> Command {
        let range = KeyRange(start: [groups.lowerBound], end: .before([groups.upperBound]))
        let inner = TransactionRequest(success: [.deleteRange(DeleteRangeRequest(range))])
        return .transaction(TransactionRequest(success: [.transaction(inner)]))
    }

    private func refusal(_ command: Command) throws -> StoreError? {
        guard case .failure(let error) = try #require(fixture.propose(command).withLock { $0 })
        else { return nil }
        return error
    }

    private func count() throws -> Int64 {
        try #require(fixture.environment.keyspace).range(RangeRequest(.all)).get().count
    }

    @Test func `A deletion that does not fit is refused, and a smaller one is taken`() throws {
        defer { fixture.end() }
        #expect(try refusal(delete(groups: 0..<100))?.code == .noSpace)
        #expect(try refusal(.leaseRevoke(id: Self.lease))?.code == .noSpace)
        #expect(try count() == 12_800)
        #expect(try refusal(delete(groups: 0..<20)) == nil)
        try setFree(megabytes: 0)
        #expect(try refusal(delete(groups: 20..<22)) == nil)
        try setFree(megabytes: 30)
        #expect(try refusal(delete(groups: 0..<100)) == nil && count() == 0)
    }

    @Test func `Deletions that come together share the room`() throws {
        defer { fixture.end() }
        try fixture.step((0..<5).map { fixture.write(delete(groups: 20 * $0..<20 * $0 + 20)) })
        #expect((2560..<12_800).contains(try count()))
    }

    /// The usual reserve of this disk is 3 MiB, which is too little.
    @Test func `The alarm comes while a lease with all keys can still expire`() throws {
        defer { fixture.end() }
        var free: UInt64 = 21
        repeat {
            free -= 1
            fixture.environment.disk = DiskSpace(freeBytes: free << 20, totalBytes: 24 << 20)
            try fixture.tick(4)
        } while fixture.environment.status.alarms.isEmpty && free > 0
        #expect((4..<16).contains(free))
        #expect(try count() == 12_800)
        try fixture.tick(120)
        #expect(try count() == 0)
    }

    @Test func `Values that are kept do not take the room of deletions`() throws {
        defer { fixture.end() }
        try setFree(megabytes: 30)
        let puts = (UInt8(200)..<208).map {
            PutRequest(key: [$0], value: Bytes(repeating: 1, count: 1 << 20))
        }
        for put in puts {
            #expect(try refusal(.transaction(TransactionRequest(success: [.put(put)]))) == nil)
        }
        let touch = TransactionRequest(
            success: puts.map { .put(PutRequest(key: $0.key, value: [], ignoresValue: true)) })
        try setFree(megabytes: 14)
        #expect(fixture.environment.status.alarms.isEmpty)
        #expect(try refusal(.transaction(touch)) == .noSpace)
        try setFree(megabytes: 30)
        #expect(try refusal(.transaction(touch)) == nil)
    }

    @Test func `A lease that has expired waits for the room to delete its keys`() throws {
        defer { fixture.end() }
        try fixture.tick(200)
        #expect(try count() == 12_800)
        try setFree(megabytes: 30)
        try fixture.tick(220)
        #expect(try count() == 0)
    }
}
