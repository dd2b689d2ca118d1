public import Store

/// A batch as it came to a watcher.
public struct WatchSighting: Sendable {
    public var batch: WatchBatch
    public var microseconds: UInt64
    /// The newest revision for whose compaction anybody had asked by then.
    public var compactRevision: Int64
    /// The first batch of a stream.
    public var isFirst: Bool

    public init(
        _ batch: WatchBatch, microseconds: UInt64, compactRevision: Int64, isFirst: Bool
    ) {
        self.batch = batch
        self.microseconds = microseconds
        self.compactRevision = compactRevision
        self.isFirst = isFirst
    }
}
