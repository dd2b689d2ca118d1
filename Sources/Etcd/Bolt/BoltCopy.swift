import Basics

/// Copies a bbolt file that another process is writing, without taking its lock.
///
/// A transaction never overwrites a page that the last committed one uses. So a short read is sound
/// if no commit came between its start and its end, and is otherwise repeated.
public enum BoltCopy {
    private static let attemptsMax: Int = 1_000

    /// Writes the top-level buckets to a new file. It has every key that stayed in place meanwhile,
    /// but its parts may be those of different transactions.
    public static func make(of path: String, at copy: String) throws {
        let writer = try BoltWriter(copy)
        let buckets: [Bytes] = try betweenCommits(path) { try $0.buckets() }
        for bucket in Set(buckets).sorted(by: isOrderedBefore) {
            try writer.begin(bucket: bucket)
            var last: Bytes = []
            while true {
                let pairs: [BoltReader.Pair] = try betweenCommits(path) {
                    try $0.pairs(in: bucket, after: last)
                }
                if pairs.isEmpty { break }
                for pair in pairs {
                    guard isOrderedBefore(last, pair.key) else {
                        throw BoltError(path, "the keys of \(bucket.readable) are out of order")
                    }
                    try writer.add(pair.key, pair.value)
                    last = pair.key
                }
            }
        }
        try writer.finish()
    }

    private static func betweenCommits<Value>(
        _ path: String, _ read: (BoltReader) throws -> Value
    ) throws -> Value {
        for _ in 0..<attemptsMax {
            let before: UInt64 = try BoltReader(path).transaction
            let result = Result { try read(try BoltReader(path)) }
            if try BoltReader(path).transaction == before { return try result.get() }
        }
        throw BoltError(path, "it changes too fast to be read")
    }
}
