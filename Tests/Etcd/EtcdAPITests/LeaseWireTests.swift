import Basics
import Documents
import EtcdAPI
import EtcdMessages
import HTTP
import Keyspace
import NIOPosix
import Store
import TestSupport
import Testing

/// What the wire says of leases beside what the store does.
@Suite(.timeLimit(.minutes(10)))
struct LeaseWireTests {
    /// With the header that `HeaderSource` remembers it is the revision from before the put.
    @Test func `The header of a renewal has the revision as it is now`() async throws {
        try await withServedStore { store, port in
            _ = try await store.leaseGrant(id: 7, ttlSeconds: 60)
            let written = try await store.put("a", "1", lease: 7)
            try await withChannel(port) { channel in
                let ear = StreamEar()
                let stream = channel.stream("/etcdserverpb.Lease/LeaseKeepAlive", receiver: ear)
                stream.send(LeaseRequest(id: 7).protobufBytes)
                stream.end()
                let status = try await ear.status()
                #expect(status.code == .ok)
                let message = try #require(ear.messages.first)
                let answer = try LeaseResponse(protobuf: message)
                #expect(answer.id == 7)
                #expect(answer.header.revision == written)
            }
        }
    }

    /// A lease that is revoked meanwhile would seem to have lived on.
    @Test func `What is written while a renewal is on its way is not in its header`() async throws {
        try await withServedStore { store, port in
            _ = try await store.leaseGrant(id: 7, ttlSeconds: 60)
            let before = try await store.put("a", "1")
            store.heldRenewals.withLock { $0 = [] }
            try await withChannel(port) { channel in
                let ear = StreamEar()
                let stream = channel.stream("/etcdserverpb.Lease/LeaseKeepAlive", receiver: ear)
                stream.send(LeaseRequest(id: 7).protobufBytes)
                while store.heldRenewals.withLock({ $0?.count }) != 1 {
                    try await Task.sleep(for: .milliseconds(1))
                }
                try await store.put("a", "2")
                for answer in store.heldRenewals.withLock({ $0 }) ?? [] { answer() }
                let answer = try LeaseResponse(protobuf: try await ear.messages(1)[0])
                #expect(answer.ttlSeconds == 60)
                #expect(answer.header.revision == before)
                stream.cancel()
            }
        }
    }

    /// The leader changes, and a renewal of the new one is done before one of the old is heard of.
    @Test func `Renewals are answered in the order in which they were asked for`() async throws {
        try await withServedStore { store, port in
            for id in [7, 8] as [Int64] { _ = try await store.leaseGrant(id: id, ttlSeconds: 60) }
            store.heldRenewals.withLock { $0 = [] }
            try await withChannel(port) { channel in
                let ear = StreamEar()
                let stream = channel.stream("/etcdserverpb.Lease/LeaseKeepAlive", receiver: ear)
                // Of the one in the middle it is known at once that there is no such lease.
                for id in [7, 9, 8] as [Int64] { stream.send(LeaseRequest(id: id).protobufBytes) }
                stream.end()
                while store.heldRenewals.withLock({ $0?.count }) != 2 {
                    try await Task.sleep(for: .milliseconds(1))
                }
                for answer in (store.heldRenewals.withLock { $0 } ?? []).reversed() { answer() }
                let status = try await ear.status()
                #expect(status.code == .ok)
                let answers = try ear.messages.map { try LeaseResponse(protobuf: $0) }
                #expect(answers.map(\.id) == [7, 9, 8])
                #expect(answers.map(\.ttlSeconds) == [60, 0, 60])
            }
        }
    }

    /// None is answered while there is no leader, and clients go on asking.
    @Test func `Renewals that wait are bounded by the budget`() async throws {
        let budget = MemoryBudget(limitBytes: 1 << 20)
        try await withServedStore(budget: budget) { store, port in
            _ = try await store.leaseGrant(id: 7, ttlSeconds: 60)
            store.heldRenewals.withLock { $0 = [] }
            try await withChannel(port) { channel in
                let ear = StreamEar()
                let stream = channel.stream("/etcdserverpb.Lease/LeaseKeepAlive", receiver: ear)
                for _ in 0..<2_000 { stream.send(LeaseRequest(id: 7).protobufBytes) }
                #expect(try await ear.status().code == .resourceExhausted)
                while budget.usedBytes > 0 { try await Task.sleep(for: .milliseconds(1)) }
            }
        }
    }

    /// Who does nothing but hold a lease has no other call with which to log in again.
    @Test func `A token that has ended renews leases, those of its user alone`() async throws {
        let user = bytes("b")
        let past = TokenTable(wallSeconds: {
            UInt64(WallTime.now().seconds) - TokenTable.lifeSeconds - 1
        })
        try await withServedStore { store, port in
            for (id, key) in [(7, "b1"), (8, "e")] as [(Int64, String)] {
                _ = try await store.leaseGrant(id: id, ttlSeconds: 60)
                try await store.put(key, "1", lease: id)
            }
            store.enableAuth(user: user)
            let token = try #require(past.issue(for: user, store.keyspace.auth.state))
            try await withChannel(port, token: token) { channel in
                let ear = StreamEar()
                let stream = channel.stream("/etcdserverpb.Lease/LeaseKeepAlive", receiver: ear)
                stream.send(LeaseRequest(id: 7).protobufBytes)
                let answer = try LeaseResponse(protobuf: try await ear.messages(1)[0])
                #expect(answer.ttlSeconds == 60)
                stream.send(LeaseRequest(id: 8).protobufBytes)
                let status = try await ear.status()
                #expect(status == GRPCStatus(StoreError.permissionDenied))
                let refusal = await channel.refusal(
                    "/etcdserverpb.Lease/LeaseTimeToLive", LeaseRequest(id: 7).protobufBytes)
                #expect(refusal == GRPCStatus(StoreError.invalidAuthToken))
            }
        }
    }

    /// Of a store elsewhere only an answer tells the revision: what is remembered is from before.
    @Test func `So has the header of what remains of a lease`() async throws {
        try await withRemoteStore { remote, store in
            let server = try await HTTPServer.start(
                host: "127.0.0.1", port: 0, group: MultiThreadedEventLoopGroup.singleton,
                handler: EtcdAPI.handler(store: remote))
            // Behind the question that the server asked when it began.
            _ = try await remote.status()
            _ = try await store.leaseGrant(id: 7, ttlSeconds: 60)
            let written = try await store.put("a", "1", lease: 7)
            let answer = try await withChannel(server.port) { channel in
                await channel.call(
                    "/etcdserverpb.Lease/LeaseTimeToLive", LeaseRequest(id: 7).protobufBytes)
            }
            await server.stop()
            let lease = try LeaseResponse(protobuf: answer.get())
            #expect(lease.grantedTTLSeconds == 60)
            #expect(lease.header.revision == written)
        }
    }
}
