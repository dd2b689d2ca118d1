import Basics
import Documents
import HTTP
import NIOPosix
import Store
import TestSupport
import Testing

/// Requests that are legal and large: thousands of operations, in transactions within transactions.
/// Whoever does something for each pair of them does not get to the end.
@Suite(.timeLimit(.minutes(10)))
struct LargeTransactionTests {
    private static let width = 25
    private static let count = width * width * width

    private func key(_ number: Int) -> Bytes { [16, 8, 0].map { UInt8(number >> $0 & 0xff) } }

    /// Three levels of `join` round the leaves.
    private func tree<Node>(
        _ leaf: (Int) -> Node, _ join: ([Node]) -> Node, first: Int = 0,
        size: Int = width * width
    ) -> Node {
        join(
            (0..<Self.width).map { branch in
                let number = first + branch * size
                guard size > 1 else { return leaf(number) }
                return tree(leaf, join, first: number, size: size / Self.width)
            })
    }

    /// All leaves have another key; every second one is put, and of the others half are deleted.
    private func check(_ store: KeyspaceStore, since revision: Int64) async throws {
        #expect(store.revision == revision + 1)
        let found = try await store.range(RangeRequest(.all))
        #expect(found.count == Int64(Self.count + 1) / 2)
    }

    @Test func protobuf() async throws {
        try await withRemoteStore { remote, store in
            let revision = store.revision
            func leaf(_ number: Int) -> Operation {
                switch number % 4 {
                case 0, 2: .put(PutRequest(key: key(number), value: []))
                case 1: .deleteRange(DeleteRangeRequest(.key(key(number))))
                default: .range(RangeRequest(.key(key(number))))
                }
            }
            let all = tree(leaf) { .transaction(TransactionRequest(success: $0)) }
            #expect(try await remote.transaction(TransactionRequest(success: [all])).succeeded)
            try await check(store, since: revision)
        }
    }

    @Test func json() async throws {
        try await withServedStore { store, port in
            let revision = store.revision
            let kinds = ["request_put", "request_delete_range", "request_put", "request_range"]
            func leaf(_ number: Int) -> JSON {
                [kinds[number % 4]: ["key": .string(Base64.encode(key(number)))]]
            }
            let all = tree(leaf) { nodes -> JSON in
                ["request_txn": ["success": .array(nodes)]]
            }
            let request: JSON = ["success": [all]]
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton)
            defer { client.close() }
            let response = try await client.request(
                HTTPClientRequest(method: "POST", target: "/v3/kv/txn"),
                body: request.bytes())
            #expect(response.status == 200)
            #expect(try JSON.parse(response.body)["succeeded"] == true)
            try await check(store, since: revision)
        }
    }
}
