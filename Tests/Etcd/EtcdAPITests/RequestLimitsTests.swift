import Basics
import Documents
import EtcdAPI
import EtcdMessages
import HTTP
import NIOPosix
import Store
import TestSupport
import Testing

/// What a server takes of its clients when it is told to take more than etcd's defaults, or less.
@Suite(.timeLimit(.minutes(10)))
struct RequestLimitsTests {
    private static let tooLarge = GRPCStatus(
        .invalidArgument, "etcdserver: request is too large")

    private func puts(_ count: Int) -> Bytes {
        let puts = (0..<count).map { Operation.put(PutRequest(key: bytes("k\($0)"), value: [])) }
        return TransactionRequest(success: puts).protobufBytes
    }

    private func put(_ bytesCount: Int) -> Bytes {
        PutRequest(key: bytes("big"), value: Bytes(repeating: 7, count: bytesCount)).protobufBytes
    }

    @Test func `A value that is gathered apart counts, and is stored whole`() async throws {
        let value = (0..<40_000).map { UInt8($0 % 251) }
        let updates = [value, value + [1]].map {
            TransactionRequest(success: [.put(PutRequest(key: bytes("big"), value: $0))])
                .protobufBytes
        }
        let method = "/etcdserverpb.KV/Txn"
        let limits = RequestLimits(bytesMax: updates[0].count)
        try await withServedStore(limits: limits) { store, port in
            try await withChannel(port) { channel in
                #expect(await channel.refusal(method, updates[0]) == nil)
                #expect(await channel.refusal(method, updates[1]) == Self.tooLarge)
            }
            let stored = try await store.range(RangeRequest(.all)).keyValues.map(\.value)
            #expect(stored == [value])
        }
    }

    @Test func operations() async throws {
        let tooMany = GRPCStatus(
            .invalidArgument, "etcdserver: too many operations in txn request")
        let method = "/etcdserverpb.KV/Txn"
        for limit in [3, 10_000] {
            let limits = RequestLimits(operationsMax: limit)
            try await withServedStore(limits: limits) { store, port in
                try await withChannel(port) { channel in
                    #expect(await channel.refusal(method, puts(limit)) == nil)
                    #expect(await channel.refusal(method, puts(limit + 1)) == tooMany)
                }
                #expect(try await store.range(RangeRequest(.all)).count == Int64(limit))
            }
        }
    }

    @Test func sizes() async throws {
        for limit in [1000, 10 << 20] {
            let limits = RequestLimits(bytesMax: limit)
            try await withServedStore(limits: limits) { store, port in
                try await withChannel(port) { channel in
                    // Key, value, and what tells them apart.
                    let method = "/etcdserverpb.KV/Put"
                    #expect(await channel.refusal(method, put(limit - 16)) == nil)
                    #expect(await channel.refusal(method, put(limit)) == Self.tooLarge)
                    // So much that it is not even received.
                    let refused = await channel.refusal(method, put(limit + 600_000))
                    #expect(refused?.code == .resourceExhausted)
                    let campaign = await channel.refusal(
                        "/v3electionpb.Election/Campaign", put(limit))
                    #expect(campaign == Self.tooLarge)
                }
                let found = try await store.range(RangeRequest(.key(bytes("big"))))
                #expect(found.keyValues.first?.value.count == limit - 16)
            }
        }
    }

    @Test func sizesThroughTheGateway() async throws {
        try await withServedStore(limits: RequestLimits(bytesMax: 10 << 20)) { _, port in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton)
            defer { client.close() }
            for (count, status) in [(8 << 20, 200), (10 << 20, 400)] {
                let value = Base64.encode(Bytes(repeating: 7, count: count))
                let request: JSON = ["key": "YmlnIQ==", "value": .string(value)]
                let response = try await client.request(
                    HTTPClientRequest(method: "POST", target: "/v3/kv/put"),
                    body: request.bytes())
                #expect(response.status == status)
            }
        }
    }
}
