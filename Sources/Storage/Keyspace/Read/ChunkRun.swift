import Basics
import LMDB

/// Finds a record's chunks in `records`, where each usually follows the one before. A step costs a
/// fraction of a search, which decides whenever the step ends elsewhere.
@unsafe struct ChunkRun: ~Copyable {
    private var cursor: TableCursor
    private var isOnChunk: Bool = false

    init(_ cursor: consuming TableCursor) { unsafe self.cursor = cursor }

    /// The unverified chunk; nil if `records` does not have it.
    mutating func find(_ key: RecordKey) throws(KeyspaceError) -> UnsafeRawBufferPointer? {
        if unsafe isOnChunk, let next = unsafe try cursor.next(), unsafe RecordKey(next.key) == key
        {
            return unsafe next.value
        }
        let found = unsafe try withRaw(of: key) { raw throws(KeyspaceError) in
            unsafe try cursor.find(raw)
        }
        unsafe isOnChunk = found != nil
        return unsafe found
    }
}
