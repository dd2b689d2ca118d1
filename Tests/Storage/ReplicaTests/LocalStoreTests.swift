import Basics
import Glibc
import LocalStore
import Replica
import ReplicaCore
import Store
import Testing

/// The store as the processes of three replicas see it.
@Suite(.serialized, .timeLimit(.minutes(10))) struct LocalStoreTests {
    private let all = Operation.range(RangeRequest(.all))

    @Test func `A transaction that only reads is no entry of the log`() async throws {
        let cluster = try TestCluster()
        try cluster.startAll()
        try await cluster.mustPut(0, "a", "1")
        let nested = Operation.transaction(TransactionRequest(success: [all]))
        let request = TransactionRequest(
            compares: [Compare(.key(Array("a".utf8)), .greater, .version(0))],
            success: [all, nested], failure: [])
        for index in 0..<3 {
            let store = LocalStore(cluster[index])
            let range = try await store.range(RangeRequest(.all))
            let before = cluster[index].status.commitIndex
            for _ in 0..<50 {
                let response = try await store.transaction(request)
                #expect(response.succeeded)
                #expect(response.revision == range.revision)
                #expect(response.responses.first == .range(range))
            }
            // Others may write: the replicas themselves.
            #expect(cluster[index].status.commitIndex - before < 50)
        }
        try await cluster.end()
    }

    /// The most that a server may be told to take, from each replica, whoever leads.
    @Test func `The largest requests reach every replica and outlast a restart`() async throws {
        let cluster = try TestCluster()
        try cluster.startAll()
        try await cluster.mustPut(0, "a", "1")
        // The rest is for the key and the numbers beside it.
        let value = Bytes(repeating: 7, count: Limits.requestBytesCeiling - 1024)
        for index in 0..<3 {
            let put = PutRequest(key: [UInt8(index)], value: value)
            let store = LocalStore(cluster[index])
            _ = try await eventually("the put of \(index)") {
                try? await store.transaction(TransactionRequest(success: [.put(put)]))
            }
        }
        let tooLarge = PutRequest(key: [9], value: value + value)
        await #expect(throws: StoreError.requestTooLarge) {
            _ = try await LocalStore(cluster[0]).transaction(
                TransactionRequest(success: [.put(tooLarge)]))
        }
        for index in 0..<3 { cluster.stop(index) }
        try cluster.startAll()
        for index in 0..<3 {
            let key = Bytes([UInt8((index + 1) % 3)])
            let found = try await eventually("the value at \(index)") {
                try? await cluster.range(index, RangeRequest(.key(key))).get()
            }
            // Not the values themselves: a difference would print megabytes.
            let stored = found.keyValues.first?.value ?? []
            let isSame =
                unsafe stored.count == value.count && memcmp(stored, value, value.count) == 0
            #expect(isSame)
        }
        try await cluster.end()
    }

    /// Only the replica whose client waits reads what the answer holds.
    @Test func `Every replica answers its own clients whole`() async throws {
        let cluster = try TestCluster()
        try cluster.startAll()
        try await cluster.mustPut(0, "a", "1")
        let put = PutRequest(key: Array("a".utf8), value: [2], wantsPrevious: true)
        let request = TransactionRequest(success: [.put(put), all])
        for index in 0..<3 {
            let response = try await LocalStore(cluster[index]).transaction(request)
            guard case .put(let put) = response.responses[0],
                case .range(let range) = response.responses[1]
            else {
                Issue.record("another kind of response")
                continue
            }
            #expect(put.previous?.value == (index == 0 ? Array("1".utf8) : [2]))
            #expect(range.keyValues.map(\.value) == [[2]])
        }
        try await cluster.end()
    }
}
