import Basics
import Host

/// The parts that a conversion needs of the log in etcd's folder `member/wal`.
struct EtcdLog {
    typealias Position = EtcdDirectory.Position

    /// `raftpb.Entry`.
    struct Entry {
        var position: Position
        /// If so, `fields` are those of a `ConfChange`, and otherwise those of a request.
        var isOfMembers: Bool
        var fields: EtcdFields
    }

    private(set) var memberID: UInt64 = 0
    private(set) var clusterID: UInt64 = 0
    /// The committed snapshots, oldest first.
    private(set) var snapshots: [Position] = []
    /// Every entry about members, and every entry from `applied` on, in order.
    private(set) var entries: [Entry] = []
    /// Covers every record that was ever written.
    private(set) var checksum: UInt32 = 0
    /// False after a restore, until etcd has run.
    private(set) var hasRequests: Bool = false

    /// The entries from `firstIndex` to `last` are all there.
    private var firstIndex: UInt64 = 1
    private var last: Position = Position(term: 0, index: 0)
    private var commit: UInt64 = 0
    private let applied: UInt64

    /// - Parameters:
    ///   - applied: the last entry that etcd's database claims to hold.
    ///   - fileCount: how many of the newest files are read.
    init(folder: String, applied: UInt64, fileCount: Int = .max) throws {
        self.applied = applied
        let names: [String] = try Files.entriesIfPresent(folder).filter { $0.hasSuffix(".wal") }
        for name in names.suffix(fileCount) {
            let path: String = "\(folder)/\(name)"
            var file = EtcdLogFile(path, isLast: name == names.last, continuing: checksum)
            while let record = try file.next() {
                do throws(DecodingFailure) { try take(record.data, kind: record.kind) } catch {
                    throw EtcdDatabaseError(path, "\(error)")
                }
            }
            checksum = file.checksum
        }
        snapshots = snapshots.filter { $0.index <= commit }.sorted()
        if let received = snapshots.last, received > last {
            // A leader's snapshot takes the place of all entries.
            (entries, firstIndex, last) = ([], received.index.saturatingAdd(1), received)
        }
    }

    /// The last entry, committed or not.
    var end: Position { last }

    /// Whether no entry after that one is missing.
    func continues(_ index: UInt64) -> Bool { firstIndex <= index.saturatingAdd(1) }

    private mutating func take(_ data: Bytes, kind: UInt64) throws(DecodingFailure) {
        let record = try EtcdFields(data)
        switch kind {
        case 1: (memberID, clusterID) = (record.number(1), record.number(2))
        case 2:
            append(
                Entry(
                    position: Position(term: record.number(2), index: record.number(3)),
                    isOfMembers: record.number(1) != 0, fields: try record.message(4)))
        case 3: commit = record.number(3)
        case 5: snapshots.append(Position(term: record.number(2), index: record.number(1)))
        default: break
        }
    }

    /// An entry takes the place of those from its index on.
    private mutating func append(_ entry: Entry) {
        let index: UInt64 = entry.position.index
        while let newest = entries.last, newest.position.index >= index { entries.removeLast() }
        if index > last.index &+ 1 || index < firstIndex { firstIndex = index }
        last = entry.position
        hasRequests = hasRequests || !entry.isOfMembers
        if index >= applied || EtcdMembership.concerns(entry) { entries.append(entry) }
    }
}
