/// How much a keyspace holds in memory before its file takes it. The sizes are weights as
/// `Layer.weight` has them, which include the pages that LMDB copies to write the changes.
public struct BufferRules: Sendable {
    /// Whether changes wait in memory for a synced commit, as those of a replica do. Otherwise each
    /// goes to the file at once, and only `Keyspace.sync` makes it durable.
    public var defersCommits: Bool = false
    /// With so much in the buffer a commit is due. At twice as much, the writer waits for one.
    public var commitBytes: Int = 32 << 20
    /// A larger change goes to the file in several transactions: see `UnfinishedChange`.
    public var changeBytesMax: Int = 32 << 20

    public init() {}

    /// Lowers both sizes, so that the buffer and its commit together stay near a tenth of this.
    public mutating func fit(memoryBytes: Int) {
        commitBytes = min(commitBytes, memoryBytes / 32)
        changeBytesMax = min(changeBytesMax, memoryBytes / 32)
    }
}

/// What a keyspace holds that its file does not.
public struct BufferLoad: Sendable {
    /// The weight of the changes since the last commit began; 0 if there are none.
    public var bytes: Int = 0
    /// That of the changes which a commit has taken, and has not finished writing.
    public var committingBytes: Int = 0
    /// Whether something else than its size calls for a commit: somebody waits for a compaction
    /// that has ended, or reads have spent as long on deleted keys as a commit takes.
    public var isPressing: Bool = false
    /// Whether a compaction has ended since the last commit began.
    public var endsCompaction: Bool = false

    public var isEmpty: Bool { bytes == 0 && committingBytes == 0 }
}
