import Basics
import PlainKeys
import Store
import TestSupport

func bytes(_ text: String) -> Bytes { Bytes(text.utf8) }

/// What an undo or a load must get right about a key.
struct Content: Equatable {
    var value: Bytes
    var lease: Int64 = 0
}

extension KeyspaceStore {
    func put(_ key: String, _ value: String, lease: Int64 = 0) async throws {
        let request = PutRequest(key: bytes(key), value: bytes(value), lease: lease)
        _ = try await transaction(TransactionRequest(success: [.put(request)]))
    }

    func delete(_ key: String) async throws {
        let request = DeleteRangeRequest(.key(bytes(key)))
        _ = try await transaction(TransactionRequest(success: [.deleteRange(request)]))
    }

    func contents() async throws -> [Bytes: Content] {
        let all: [KeyValue] = try await range(RangeRequest(.all)).keyValues
        return Dictionary(
            uniqueKeysWithValues: all.map { ($0.key, Content(value: $0.value, lease: $0.lease)) })
    }

    func writer(usesCommits: Bool, writes: Int, bytes: Int = 1 << 20) -> BatchWriter {
        BatchWriter(
            self, usesCommits: usesCommits, limits: BatchLimits(writes: writes, bytes: bytes))
    }
}
