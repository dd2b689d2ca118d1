public import Raft
public import WriteAheadLog

/// The log of a replica as its opening would find it; nothing is changed.
public struct ReplicaLog {
    /// nil when the log makes no sense.
    public private(set) var scan: LogScan?
    public private(set) var entries: [Entry] = []
    public private(set) var hardState = HardState()
    public private(set) var mark = SnapshotMark(index: 0, term: 0)
    /// The damaged places that the scan met.
    public private(set) var damage: [LogScan.DamagedPlace] = []

    /// What a scan does about damage.
    public enum DamagePolicy: Sendable {
        /// The entries end before the first damaged place.
        case stop
        /// Every damaged place is named, and the entries are all that can still be read.
        case goOn
    }
    public private(set) var clusterID: UInt64 = 0

    /// Whether the replica has given up all its entries, and has got nothing in their place yet.
    public var isGivenUp: Bool { entries.isEmpty && mark.index == 0 && hardState.commit > 0 }

    /// As an opening of a replica whose state has the entries up to `index` would find it: damage
    /// that hit nothing else is passed over, and else the entries end before it.
    public static func scan(_ directory: String, behind index: UInt64) throws(BackupError) -> Self {
        let whole = try scan(directory, .goOn)
        return whole.isMissingNothing(ifApplied: index) ? whole : try scan(directory, .stop)
    }

    /// Whether all that damage hit is entries that a state has which stands at this one.
    func isMissingNothing(ifApplied index: UInt64) -> Bool {
        damage.isEmpty || scan?.isMissingNothing(ifApplied: index) == true
    }

    /// All that can be read of a log that its replica may be writing to.
    public static func survey(_ directory: String) throws(BackupError) -> ReplicaLog {
        for _ in 1..<LiveLog.looksMax {
            if let log = try? scan(directory, .goOn), log.damage.isEmpty { return log }
            LiveLog.pause()
        }
        return try scan(directory, .goOn)
    }

    public static func scan(
        _ directory: String, _ policy: DamagePolicy
    ) throws(BackupError) -> ReplicaLog {
        var entries: [Entry] = []
        var hardState = HardState()
        var mark = SnapshotMark(index: 0, term: 0)
        let files = DirectoryLogFiles(path: directory, isReadOnly: true)
        var log = ReplicaLog()
        do throws(LogError) {
            let visit = { (record: LogRecord) in
                switch record {
                case .hardState(let state): hardState = state
                case .snapshot(let new):
                    mark = new
                    if new.isInstalled { entries = [] }
                case .lost: break
                case .entry(let entry):
                    // An entry replaces what stood at its index and behind it.
                    while let last = entries.last, last.index >= entry.index {
                        entries.removeLast()
                    }
                    entries.append(entry)
                }
            }
            let cut = { (last: UInt64) in
                while let entry = entries.last, entry.index > last { entries.removeLast() }
            }
            let scan =
                try policy == .goOn
                ? LogScan.survey(files, clusterID: nil, cut: cut, visit: visit)
                : LogScan.scan(files, clusterID: nil, cut: cut) { record, _, _ in
                    visit(record)
                    return nil
                }
            log.clusterID = scan.clusterID
            log.scan = scan
            log.damage = scan.places
        } catch {
            guard error.kind == .corrupt else { throw BackupError(error) }
            log.damage = [
                LogScan.DamagedPlace(error: error, after: entries.last?.index ?? mark.index)
            ]
        }
        log.entries = entries
        log.hardState = hardState
        log.mark = mark
        return log
    }
}
