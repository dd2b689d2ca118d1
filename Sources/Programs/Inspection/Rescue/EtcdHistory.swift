import Basics
import Keyspace

/// The history that can be pieced together from a damaged file, and which values it leaves in
/// doubt. It reads no file. docs/internals/store/etcd-rescue.md explains the rules.
struct EtcdHistory {
    /// What is known about the file beyond its records.
    struct Evidence {
        var compactRevision: Int64
        var finishedRevision: Int64
        /// Whether the tree and those revisions are the newest, and not of an earlier transaction.
        var isNewest: Bool
        /// Whether all damaged pages are known to have been branches.
        var hasAllLeaves: Bool
    }

    let evidence: Evidence
    /// In order.
    private(set) var records: [EtcdRecord] = []
    /// The losses whose keys are not known.
    private var holes: [EtcdLoss] = []
    /// The newest revision that is known to have existed.
    private(set) var revision: Int64 = 1
    /// In key order, each with its places in `records`.
    private var keys: [(key: Bytes, places: [Int])] = []
    /// The file is damaged in a place that could not be found, so any value may be wrong.
    var doubtsAll: Bool = false
    /// The size of a page, if some page holds garbage. Unlike zeros, garbage cannot be recognized
    /// within a value, so every value that spans pages may be wrong.
    var garbledPageBytes: Int?
    /// The keys that entries of the log may have changed after the database was last written.
    private var unsavedKeys: [KeyRange] = []
    private var hasUnsavedRevocation: Bool = false
    private var unsavedLoss: EtcdLoss?

    /// In order.
    var losses: [EtcdLoss] { holes + [unsavedLoss].compactMap { $0 } }

    init(_ tree: EtcdKeyTree, _ sweep: EtcdPageSweep, _ evidence: Evidence) {
        self.evidence = evidence
        var all: [EtcdPosition: EtcdRecord] = sweep.records
        for record in tree.records { all[record.position] = record }
        var listed: ArraySlice<EtcdRecord> = tree.records[...]
        var gaps: ArraySlice<Range<EtcdPosition>> = tree.gaps[...]
        // No record is missing between the last one that was taken and this position.
        var reach: EtcdPosition = .first
        var compacted: [Bytes: EtcdPosition] = [:]
        for record in all.values.sorted(by: { $0.position < $1.position }) {
            let position: EtcdPosition = record.position
            let isListed: Bool = listed.first?.position == position
            let mayBeCompacted: Bool =
                !evidence.isNewest || position.revision <= evidence.compactRevision
            let isInGap: Bool = gaps.first?.contains(position) == true
            if isListed || isInGap && !(mayBeCompacted && position < reach) {
                if let gap = gaps.first { noteHole(from: reach, to: position, in: gap, tree) }
                // A gap ends at a record of the tree.
                if gaps.first?.upperBound == position { gaps.removeFirst() }
                if isListed { listed.removeFirst() }
                records.append(record)
                reach = max(reach, position.next)
            } else if mayBeCompacted {
                compacted[record.key] = position
            }
            if position < reach { reach = max(reach, sweep.successors[position] ?? reach) }
        }
        if let gap = gaps.first { noteHole(from: reach, to: .end, in: gap, tree) }
        let newest: EtcdPosition? = (tree.named + records.suffix(1).map(\.position)).max()
        revision = max(1, evidence.compactRevision, newest?.revision ?? 1)
        // A compaction that removed a change has removed the key's earlier changes too.
        records.removeAll {
            $0.key.isEmpty || $0.origin != .tree && $0.position < compacted[$0.key] ?? .first
        }
        keys = Dictionary(grouping: records.indices) { records[$0].key }
            .map { ($0.key, $0.value) }.sorted { isOrderedBefore($0.key, $1.key) }
    }

    private mutating func noteHole(
        from reach: EtcdPosition, to end: EtcdPosition, in gap: Range<EtcdPosition>,
        _ tree: EtcdKeyTree
    ) {
        let start: EtcdPosition = max(reach, gap.lowerBound)
        guard start < end else { return }
        let isNamed: Bool = tree.named.contains(start)
        // Above the compact revision, no revision and no number within one is skipped.
        let isSeam: Bool = start.sub > 0 && end == EtcdPosition(revision: start.revision + 1)
        let isSkipped: Bool =
            end != .end && !isSeam && end > EtcdPosition(revision: evidence.compactRevision + 1)
        if evidence.hasAllLeaves, !isNamed, !isSkipped { return }
        let isCertain: Bool = isNamed || isSkipped && evidence.isNewest
        if !isCertain, !isSkipped, end != .end, let last = holes.last, !last.isCertain,
            gap.contains(last.range.lowerBound)
        {
            holes[holes.count - 1].range = last.range.lowerBound..<end
        } else {
            holes.append(
                EtcdLoss(range: start..<end, isCertain: isCertain, hasExactStart: isNamed))
        }
    }

    /// Takes note of writes that only etcd's log has.
    mutating func note(unsaved entries: [Described]) {
        guard !entries.isEmpty, holes.last?.range.upperBound != .end else { return }
        unsavedKeys = entries.flatMap(\.writes).map(\.range)
        hasUnsavedRevocation = entries.contains { $0.writes.isEmpty }
        unsavedLoss = EtcdLoss(
            range: EtcdPosition(revision: revision + 1) ..< .end, isCertain: false,
            hasExactStart: false)
    }

    /// Whether each key's changes above the compact revision follow from one another.
    var isConsistent: Bool {
        keys.allSatisfy { _, places in
            let first: EtcdRecord = records[places[0]]
            return (first.position.revision <= evidence.compactRevision || first.follows(nil))
                && zip(places, places.dropFirst()).allSatisfy { records[$1].follows(records[$0]) }
        }
    }

    /// The changes of each key in a range, by key and then by age.
    func changes(in range: KeyRange) -> [[EtcdRecord]] {
        keys[keys.firstPlace { !isOrderedBefore($0.key, range.start) }...]
            .prefix { range.contains($0.key) }.map { $0.places.map { records[$0] } }
    }

    /// The last change of each key up to a revision, or of all for 0. It may be a deletion.
    func newest(in range: KeyRange, at revision: Int64) -> [EtcdRecord] {
        changes(in: range).compactMap {
            $0.last { revision == 0 || $0.position.revision <= revision }
        }
    }

    /// Whether the key of one of the `newest` records may really have had another state then.
    func mayBeStale(_ record: EtcdRecord, at revision: Int64) -> Bool {
        if doubtsAll || record.origin == .fragment { return true }
        if let garbledPageBytes, record.spansPages(of: garbledPageBytes) { return true }
        if revision == 0,
            hasUnsavedRevocation && record.lease != 0
                || unsavedKeys.contains(where: { $0.contains(record.key) })
        {
            return true
        }
        // A free page can hold a key whose deletion has been compacted away.
        if record.origin == .looseLeaf,
            !evidence.isNewest || record.position.revision <= evidence.compactRevision
        {
            return true
        }
        // A change that has outlived a compaction was its key's last one up to that revision.
        let safe = max(record.position, EtcdPosition(revision: evidence.finishedRevision + 1))
        let next: Int = holes.firstPlace { $0.range.upperBound > safe }
        return next < holes.count
            && (revision == 0 || holes[next].range.lowerBound.revision <= revision)
    }
}

extension Array {
    /// The first index from which `holds` is true of all elements, by binary search.
    fileprivate func firstPlace(where holds: (Element) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if holds(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
