import Basics
public import Raft
public import WriteAheadLog

/// One batch of the log's queue: all that waits is written, synced once, and then lets go of what
/// depended on it. While a sync is under way the next batch gathers: that is group commit.
public struct LogBatch {
    private var mark: WriteMark?
    private var installed: [UInt64] = []
    /// Entries before this one are in a snapshot file, and may go once the log is synced and the
    /// core has its reports; 0 if nothing new is covered.
    public private(set) var coveredBefore: UInt64 = 0
    private var entryBytes = 0
    /// The rest makes a batch of its own: a disk that is slow must not look like one that takes
    /// nothing.
    public var isFull: Bool { entryBytes >= Self.entryBytesMax }
    private static let entryBytesMax = 4 << 20
    /// Votes and acknowledgements that may leave once the log is synced.
    public private(set) var messages: [Message] = []

    public init() {}

    /// Nothing is durable before `log.sync()`.
    public mutating func write(
        _ work: LogWork, to log: WriteAheadLog
    ) throws(LogError) {
        switch work {
        case .write(let write):
            try log.append(hardState: write.hardState, entries: write.entries)
            mark = write.mark
            entryBytes += write.entries.reduce(0) { $0 + $1.payload.count }
            messages += write.messages
        case .snapshot(let snapshot):
            try log.mark(snapshot)
            cover(snapshot)
        case .install(let snapshot):
            try log.mark(snapshot)
            cover(snapshot)
            installed.append(snapshot.index)
        case .shrink:
            try log.shrink()
        case .healed:
            try log.markHealed()
        }
    }

    /// What the core hears once the log is synced.
    public func reports(_ log: WriteAheadLog) -> [ReplicaInput] {
        [.persisted(mark, logBytes: log.usedBytes)] + installed.map { .installMarked($0) }
    }

    private mutating func cover(_ snapshot: SnapshotMark) {
        coveredBefore = snapshot.index + (Mutant.isOn(.logReleasedEarly) ? 1_000 : 1)
    }
}
