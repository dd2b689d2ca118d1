import Basics
import Documents
import EtcdAPI
import EtcdMessages
import HTTP
import Keyspace
import Store
import TestSupport
import Testing

/// Locks and elections whose turn the server waits for.
@Suite(.timeLimit(.minutes(1)))
struct RecipeTests {
    private func claim(lease: Int64) -> Bytes {
        var writer = ProtobufWriter()
        writer.write(1, bytes("m"))
        writer.write(2, lease)
        return writer.bytes
    }

    /// Others would wait for a lock that its holder knows nothing of. With etcd a campaign stays.
    @Test(arguments: [
        ("/v3lockpb.Lock/Lock", ["m/7"]), ("/v3electionpb.Election/Campaign", ["m/7", "m/8"]),
    ])
    func `A lock that cannot be waited for leaves the queue, and a campaign does not`(
        method: String, left: [String]
    ) async throws {
        try await withServedStore { store, port in
            for id in [7, 8] as [Int64] { _ = try await store.leaseGrant(id: id, ttlSeconds: 60) }
            try await withChannel(port) { channel in
                _ = try await channel.call(method, claim(lease: 7)).get()
                let ear = StreamEar()
                let second = channel.stream(method, receiver: ear)
                second.send(claim(lease: 8))
                second.end()
                while try await store.get("m/8") == nil {
                    try await Task.sleep(for: .milliseconds(1))
                }
                store.keyspace.stopWatches()
                let status = try await ear.status()
                #expect(status == GRPCStatus(StoreError.stopped))
                let found = try await store.range(RangeRequest(.prefix(bytes("m/"))))
                #expect(found.keyValues.map(\.key) == left.map(bytes))
            }
        }
    }

    /// The lease has the lock, and another call for it changes nothing.
    @Test func `A lock that is held outlasts a second call that fails`() async throws {
        try await withServedStore { store, port in
            _ = try await store.leaseGrant(id: 7, ttlSeconds: 60)
            try await withChannel(port) { channel in
                _ = try await channel.call("/v3lockpb.Lock/Lock", claim(lease: 7)).get()
                store.readRefusal = .timeout
                let second = try? await channel.call("/v3lockpb.Lock/Lock", claim(lease: 7)).get()
                store.readRefusal = nil
                #expect(second == nil)
                #expect(try await store.get("m/7") != nil)
            }
        }
    }
}
