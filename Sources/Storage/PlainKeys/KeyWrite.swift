package import Basics
import Store

/// One put or delete in a batch.
package struct KeyWrite: Sendable, Equatable {
    /// Covers protobuf's tags, lengths and numbers around one write and its guard.
    private static let overheadBytes: Int = 64

    package let key: Bytes
    /// Nil deletes the key.
    package let value: Bytes?
    package let lease: Int64
    /// The mod revision that the key must have, which is 0 if it must be absent. Nil allows any.
    package let expectedRevision: Int64?

    /// The most that the write and its guard add to a request.
    var bytes: Int { 2 * key.count + (value?.count ?? 0) + Self.overheadBytes }

    var mutation: CommitRequest.Mutation {
        guard let value else { return .delete(key: key) }
        return .put(key: key, value: value, lease: lease)
    }

    var operation: Operation {
        guard let value else { return .deleteRange(DeleteRangeRequest(.key(key))) }
        return .put(PutRequest(key: key, value: value, lease: lease))
    }
}

/// How much one atomic request may write.
package struct BatchLimits: Sendable, Equatable {
    /// A commit may be larger than this, but it holds up the other clients while it is replicated.
    static let commit: BatchLimits = BatchLimits(
        writes: Limits.commitMutationsMax, bytes: 8 << 20)
    /// These are etcd's defaults, less one compare and some room for the guard on a range.
    static let transaction: BatchLimits = BatchLimits(
        writes: Limits.transactionOperationsMax - 1, bytes: Limits.requestBytesMax - (16 << 10))

    package let writes: Int
    package let bytes: Int

    package init(writes: Int, bytes: Int) { (self.writes, self.bytes) = (writes, bytes) }
}

/// Collects the writes of one atomic request.
struct WriteBatch: Sendable {
    private(set) var writes: [KeyWrite] = []
    private var bytes: Int = 0

    /// An empty batch takes a write of any size, and leaves it to the server to refuse it.
    func hasRoom(for write: KeyWrite, within limits: BatchLimits) -> Bool {
        writes.isEmpty || writes.count < limits.writes && bytes + write.bytes <= limits.bytes
    }

    mutating func append(_ write: KeyWrite) {
        writes.append(write)
        bytes += write.bytes
    }
}
