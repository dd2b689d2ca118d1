import Basics
import Documents
import EtcdMessages
import Keyspace
import Store
import TestSupport
import Testing

/// Answers that are sent while they are read.
@Suite(.timeLimit(.minutes(10)))
struct LargeRangeTests {
    private func fill(_ store: any Store, _ keys: Int, valueBytes: Int) async throws {
        for number in 0..<keys {
            let value = Bytes(repeating: UInt8(truncatingIfNeeded: number), count: valueBytes)
            let put = PutRequest(key: bytes("k\(1000 + number)"), value: value)
            _ = try await store.transaction(TransactionRequest(success: [.put(put)]))
        }
    }

    @Test func `A large answer crosses the wire whole`() async throws {
        try await withRemoteStore { remote, store in
            try await fill(store, 120, valueBytes: 100_000)
            try await remote.put("empty", "")
            for limit: Int64 in [0, 100] {
                let expected = try store.keyspace.range(RangeRequest(.all, limit: limit)).get()
                #expect(try await remote.range(RangeRequest(.all, limit: limit)) == expected)
            }
            var request = RangeRequest(.all)
            (request.sortTarget, request.sortOrder) = (.mod, .descending)
            let expected = try store.keyspace.range(request).get()
            #expect(try await remote.range(request) == expected)
            request.keysOnly = true
            #expect(try await remote.range(request).keyValues.allSatisfy { $0.value.isEmpty })
        }
    }

    /// Byte for byte what somebody who holds the answer would write: of ranges that are whole, in
    /// pieces, sorted, empty and nested. The log has no entry of it.
    @Test func `A transaction that only reads is written as it is read`() async throws {
        let all = RangeRequest(.all)
        var (newest, keys) = (RangeRequest(.all, limit: 35), all)
        (newest.sortTarget, newest.sortOrder) = (.mod, .descending)
        keys.keysOnly = true
        let nested = TransactionRequest(
            compares: [Compare(.key(bytes("none")), .equal, .value([]))], success: [],
            failure: [.range(all), .range(keys), .transaction(TransactionRequest(success: []))])
        let request = TransactionRequest(success: [
            .range(keys), .range(newest), .transaction(nested), .range(all),
            .range(RangeRequest(.key(bytes("k1001")))), .range(RangeRequest(.key(bytes("none")))),
        ])
        try await withServedStore { store, port in
            for keyCount in [0, 3, 37] {
                try await fill(store, keyCount, valueBytes: 100_000)
                let applied = store.keyspace.appliedIndex
                let answer = try await withChannel(port) { channel in
                    try await channel.call("/etcdserverpb.KV/Txn", request.protobufBytes).get()
                }
                #expect(store.keyspace.appliedIndex == applied)
                var expected = ProtobufWriter()
                try store.keyspace.transaction(request).get().encode(
                    to: &expected, header: try HeaderOnlyResponse(protobuf: answer).header)
                let isAlike = answer == expected.bytes
                #expect(isAlike, "\(keyCount) keys")
            }
        }
    }

    @Test func `A transaction that only reads may read more than one that writes`() async throws {
        try await withRemoteStore { remote, store in
            try await fill(store, 40, valueBytes: 100_000)
            let all = RangeRequest(.all)
            let whole = OperationResponse.range(try store.keyspace.range(all).get())
            let tenfold = Array(repeating: Operation.range(all), count: 10)
            let response = try await remote.transaction(TransactionRequest(success: tenfold))
            #expect(response.responses.map { $0 == whole } == Array(repeating: true, count: 10))
            let put = Operation.put(PutRequest(key: bytes("new"), value: []))
            await #expect(throws: StoreError.answersTooLarge) {
                _ = try await remote.transaction(TransactionRequest(success: [put] + tenfold))
            }
            #expect(store.revision == response.revision)
        }
    }

    @Test func `Keys are written as the message has them, in as many bytes as foreseen`() {
        for number: Int64 in [0, 1, 127, 128, 16_383, 16_384, .max, -1] {
            for count in [0, 1, 127, 128, 20_000] {
                let keyValue = KeyValue(
                    key: Bytes(repeating: 1, count: count),
                    value: Bytes(repeating: 2, count: count),
                    createRevision: number, modRevision: 5, version: number, lease: number)
                var writer = ProtobufWriter()
                writer.write(2, keyValue)
                let encoding = EtcdRangeEncoding()
                #expect(encoding.encode([keyValue]) == writer.bytes)
                #expect(
                    encoding.bytes(keyValue, keyBytes: count, valueBytes: count) == writer.count)
            }
        }
    }
}
