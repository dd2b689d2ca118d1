import Basics
public import Raft

/// The Raft log on disk: entries, hard state and snapshot marks in segment files.
///
/// One thread at a time. What is appended gathers in memory; `sync` writes it as one frame and
/// makes it durable, and so do `submit` and `complete` without waiting. Nothing is durable before
/// that; after any error but a refused opening the log must not be used again. The first append of
/// a log, and the rotation to a new segment, sync by themselves.
public final class WriteAheadLog {
    public struct Options: Sendable {
        /// A segment is closed when it would pass this size; one larger frame goes alone.
        public var segmentBytes: UInt64 = 64 << 20
        /// Space reserved at first; doubled as needed up to `segmentBytes`, so that a small
        /// log stays small on disk.
        public var firstReserveBytes: UInt64 = 1 << 20
        /// Files kept to be used again: their blocks are allocated, so that a sync into them has
        /// no change of the file system to write.
        public var sparesMax = 2
        /// What gathers is written once it is this large, though it is not synced.
        public var frameBytesMax = 4 << 20

        public init() {}
    }

    let files: any LogFiles
    let clusterID: UInt64
    let salt: UInt32
    let options: Options
    var segments: [LogScan.Segment]
    var spares: [String]
    var file: any LogFile
    /// Space of the current file that is reserved.
    var reserved: UInt64
    /// Offset in the current file up to which everything is synced.
    var durable: UInt64
    /// Checksum of the last sector written.
    var lastCheck: UInt32
    var hardState: HardState
    var voteCount: UInt64
    var isVoteWritten = true
    var snapshot: SnapshotMark
    var lost: LostTail?
    public internal(set) var lastIndex: UInt64
    var lastTerm: UInt64
    /// Records that wait for the next write.
    private(set) var pending: ByteWriter = Frame.begin(reserving: 0)
    var submitted: SubmittedFrame?
    private static let firstRecordBytes: Int = 4096

    /// Opens the log of `files`, or begins one if there is none. A write that a crash tore is
    /// cut off the end; anything else that is not as it was written is damage.
    ///
    /// - Parameters:
    ///   - skipping: entries up to this index are not needed: segments that hold no others are not
    ///     read.
    ///   - keeping: how many of them are kept in memory all the same.
    public static func open(
        _ files: any LogFiles, clusterID: UInt64, options: Options = Options(),
        skipping: UInt64 = 0, keeping: KeptEntries = .none, damage policy: DamagePolicy = .refuse
    ) throws(LogError) -> (log: WriteAheadLog, recovered: RecoveredLog) {
        var recovered = RecoveredLog(skipping: skipping, keeping: keeping)
        let scan = try LogScan.walk(files, clusterID: clusterID, into: &recovered, policy)
        if let unborn = scan.unbornFile {
            try files.remove(unborn)
            try files.syncDirectory()
        }
        recovered.cutBytes = scan.tornBytes
        recovered.isNew = scan.segments.isEmpty
        let void = try recovered.settle(scan, policy)
        let log = try WriteAheadLog(files, clusterID, options, scan, recovered, void)
        return (log, recovered)
    }

    private init(
        _ files: any LogFiles, _ clusterID: UInt64, _ options: Options, _ scan: LogScan,
        _ recovered: RecoveredLog, _ void: VoidRange?
    ) throws(LogError) {
        self.files = files
        self.clusterID = clusterID
        self.options = options
        salt = Sector.salt(clusterID: clusterID)
        segments = scan.segments
        spares = scan.spares
        hardState = recovered.hardState
        voteCount = scan.vote?.count ?? 0
        snapshot = recovered.snapshot
        lost = recovered.lost
        lastIndex = recovered.lastIndex
        lastTerm = recovered.lastTerm
        lastCheck = scan.lastCheck
        reserved = 0
        durable = 0
        guard let newest = scan.segments.last else {
            file = try files.create(SegmentHeader.fileName(sequence: 1))
            segments = [
                LogScan.Segment(
                    sequence: 1, name: SegmentHeader.fileName(sequence: 1), usedBytes: 0,
                    lastEntry: 0)
            ]
            try beginSegment(previousBytes: 0, void: nil)
            return
        }
        file = try files.open(newest.name)
        reserved = try file.size()
        if let void {
            try rotate(void: void)
        } else {
            // What a crash left behind the end must not be taken for a part of a later write.
            if scan.tornBytes > 0 {
                let zeros = Bytes(repeating: 0, count: Int(scan.tornBytes))
                try file.write(zeros, at: newest.usedBytes)
            }
            // Read back is not yet durable: a killed process may have left it in the page cache.
            try file.sync()
            try files.syncDirectory()
            durable = newest.usedBytes
            try file.reuse(from: newest.usedBytes)
        }
    }

    /// Bytes of all segments that are in use.
    public var usedBytes: UInt64 { segments.reduce(0) { $0 + $1.usedBytes } }

    /// The entry before the first that the oldest segment may hold: what comes before is released.
    public var releasedIndex: UInt64 { segments[0].previousIndex }

    /// That of the newest mark. An installed one leaves a gap, although no segment is released.
    public var markedIndex: UInt64 { snapshot.index }

    /// Adds hard state and entries. Entries are contiguous and begin at most one behind the last;
    /// an index that the log has already replaces that entry and all behind it.
    public func append(hardState: HardState? = nil, entries: [Entry]) throws(LogError) {
        var rest = entries[...]
        var portion = takeFrameful(of: &rest)
        while !rest.isEmpty {
            // A crash may keep this frame without the next: what is committed comes with the last.
            var early = hardState
            early?.commit = self.hardState.commit
            try write(early, portion)
            portion = takeFrameful(of: &rest)
        }
        try write(hardState, portion)
    }

    /// As many as one frame should hold, one at least. What many clients put at the same time may
    /// be more than a reader takes for a frame.
    private func takeFrameful(of entries: inout ArraySlice<Entry>) -> ArraySlice<Entry> {
        var bytes = 0
        let end = entries.firstIndex { entry in
            bytes += entry.payload.count
            return bytes > options.frameBytesMax && entry.index != entries.first?.index
        }
        defer { entries = entries[(end ?? entries.endIndex)...] }
        return entries[..<(end ?? entries.endIndex)]
    }

    /// With room for a hard state.
    static func recordBytes(of entries: ArraySlice<Entry>) -> Int {
        entries.reduce(32) { $0 + LogRecord.entryHeaderBytes + $1.payload.count }
    }

    private func write(
        _ hardState: HardState?, _ entries: ArraySlice<Entry>
    ) throws(LogError) {
        let recordBytes: Int = Self.recordBytes(of: entries)
        try makeRoom(recordBytes)
        if pending.count == Frame.headerBytes, recordBytes > Self.firstRecordBytes {
            pending = Frame.begin(reserving: recordBytes)
        }
        if let hardState, hardState != self.hardState {
            LogRecord.hardState(hardState).write(to: &pending)
            if (hardState.term, hardState.vote) != (self.hardState.term, self.hardState.vote) {
                isVoteWritten = false
            }
            self.hardState = hardState
        }
        for entry in entries {
            precondition(
                entry.index <= lastIndex + 1 && entry.index > 0,
                "entry \(entry.index) after \(lastIndex)")
            LogRecord.write(entry, to: &pending)
            lastIndex = entry.index
            lastTerm = entry.term
        }
        if let last = entries.last {
            segments[segments.count - 1].lastEntry = max(
                segments[segments.count - 1].lastEntry, last.index)
        }
    }

    /// Notes that a synced snapshot file covers the log up to the mark; an installed one empties
    /// the log, which goes on behind it.
    public func mark(_ mark: SnapshotMark) throws(LogError) {
        try makeRoom(32)
        LogRecord.snapshot(mark).write(to: &pending)
        snapshot = mark
        guard mark.isInstalled else { return }
        lastIndex = mark.index
        lastTerm = mark.term
    }

    /// Notes that everything that damage cost is there again.
    public func markHealed() throws(LogError) {
        try makeRoom(32)
        LogRecord.lost(nil).write(to: &pending)
        lost = nil
    }

    /// Makes everything appended so far durable; false if it was already. A failure is final (exit
    /// 70).
    @discardableResult
    public func sync() throws(LogError) -> Bool {
        try flush()
        let end = segments[segments.count - 1].usedBytes
        guard durable < end else { return false }
        if !Mutant.isOn(.logUnsynced) { try file.sync() }
        durable = end
        return true
    }

    /// Closes the file; what is not synced is gone.
    public func close() {
        precondition(submitted == nil || submitted?.result != nil, "a write is in flight")
        file.close()
    }

    /// Comes before anything of the append is noted: a new segment begins with what was.
    private func makeRoom(_ recordBytes: Int) throws(LogError) {
        if pending.count > options.frameBytesMax { try flush() }
        if needsRotation(for: recordBytes) { try rotate(void: nil) }
    }

    func needsRotation(for recordBytes: Int) -> Bool {
        let newest = segments[segments.count - 1]
        let payload = pending.count + recordBytes
        let end =
            newest.usedBytes + UInt64(Sector.count(ofPayload: payload) * Sector.byteCount)
        return end > options.segmentBytes && newest.lastEntry > 0
    }

    var hasPending: Bool { pending.count > Frame.headerBytes }

    /// Writes what waits as one frame.
    public func flush() throws(LogError) {
        try settleSubmitted()
        guard hasPending else { return }
        let offset: UInt64 = segments[segments.count - 1].usedBytes
        let frame: Bytes = sealPending()
        try reserve(offset + UInt64(frame.count))
        if !isVoteWritten { try writeVote() }
        try file.write(terminated(consume frame, at: offset), at: offset)
    }

    /// Turns what waits into the segment's next frame, which the caller must write.
    func sealPending() -> Bytes {
        // Swapped, so that sealing changes it in place.
        var records: ByteWriter = Frame.begin(reserving: Self.firstRecordBytes)
        swap(&records, &pending)
        let payload = Frame.seal(consume records, lastIndex: lastIndex, lastTerm: lastTerm)
        let newest = segments.count - 1
        let offset = segments[newest].usedBytes
        let bytes = Sector.seal(
            payload, at: UInt32(clamping: offset / 512), sequence: segments[newest].sequence,
            durable: UInt32(clamping: durable / 512), salt: salt)
        lastCheck = UInt32(littleEndianBytes: bytes[(bytes.count - 4)...])
        segments[newest].usedBytes = offset + UInt64(bytes.count)
        return bytes
    }

    /// A frame and, where space is reserved, zeros in the sector behind it: the next frame begins
    /// there, and what the disk did to bytes that nobody reads must not pass for damage of a frame.
    func terminated(_ frame: consuming Bytes, at offset: UInt64) -> Bytes {
        let end = offset + UInt64(frame.count) + UInt64(Sector.byteCount)
        if end <= reserved { frame.append(contentsOf: Sector.zeros) }
        return frame
    }

    func reserve(_ size: UInt64) throws(LogError) {
        guard size > reserved else { return }
        var next = max(reserved, options.firstReserveBytes)
        while next < size { next *= 2 }
        if next > options.segmentBytes { next = max(options.segmentBytes, size) }
        do throws(LogError) {
            try file.reserve(next)
            reserved = next
        } catch {
            // On a device that is nearly full, what is needed now may still fit.
            guard error.kind == .full, next > size else { throw error }
            try file.reserve(size)
            reserved = size
        }
    }
}
