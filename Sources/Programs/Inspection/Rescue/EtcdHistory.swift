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

    /// How far a key's newest record can be relied on.
    enum Trust {
        case certain
        /// The key exists, but may have a newer value.
        case outdated
        /// The key may have been deleted, or the record's bytes may be wrong.
        case doubtful
    }

    private(set) var evidence: Evidence
    /// In order.
    private(set) var records: [EtcdRecord] = []
    /// In order.
    private(set) var losses: [EtcdLoss] = []
    /// The newest revision that is known to have existed.
    private(set) var revision: Int64 = 1
    /// In key order, each with its places in `records`.
    private var keys: [(key: Bytes, places: [Int])] = []
    /// The file is damaged in a place that could not be found, so any value may be wrong.
    var doubtsAll: Bool = false
    /// The size of a page, if some page holds garbage. Unlike zeros, garbage cannot be recognized
    /// within a value, so every value that spans pages may be wrong.
    var garbledPageBytes: Int?
    /// Whether some changes from the log have revisions that etcd did not give them.
    private(set) var hasNewRevisions: Bool = false
    /// What the log says about the keys that the database leaves in doubt.
    private var verdicts: [Bytes: Trust] = [:]
    private var changed: Set<EtcdPosition> = []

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
        groupByKey()
    }

    private mutating func groupByKey() {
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
        if !isCertain, !isSkipped, end != .end, let last = losses.last, !last.isCertain,
            gap.contains(last.range.lowerBound)
        {
            losses[losses.count - 1].range = last.range.lowerBound..<end
        } else {
            losses.append(
                EtcdLoss(range: start..<end, isCertain: isCertain, hasExactStart: isNamed))
        }
    }

    /// Takes note that the bytes of these records are not the ones that etcd wrote.
    mutating func doubt(_ positions: Set<EtcdPosition>) {
        changed = positions
        for place in records.indices where positions.contains(records[place].position) {
            records[place].origin = .fragment
        }
    }

    /// Whether such a record is still there, because no replay has replaced it.
    var hasChangedRecords: Bool {
        records.contains { $0.origin != .log && changed.contains($0.position) }
    }

    /// Takes note that etcd may have made changes after the last known one.
    mutating func openEnd() {
        guard losses.last?.range.upperBound != .end else { return }
        let range: Range<EtcdPosition> = EtcdPosition(revision: revision + 1) ..< .end
        losses.append(EtcdLoss(range: range, isCertain: false, hasExactStart: false))
    }

    /// Puts replayed changes in the place of some revisions, before which nothing is lost.
    ///
    /// - Parameters:
    ///   - isEnd: whether they are the last ones that etcd made.
    ///   - target: the newest compaction that the replay met, or 0.
    mutating func replace(
        _ revisions: Range<Int64>, with replayed: [EtcdRecord], isEnd: Bool,
        compactedTo target: Int64
    ) {
        let next = EtcdPosition(revision: revisions.upperBound)
        records =
            records.filter { $0.position.revision < revisions.lowerBound } + replayed
            + records.filter { $0.position >= next }
        revision = max(revision, next.revision - 1)
        losses = losses.filter { !isEnd && $0.range.upperBound > next }
        if let first = losses.first, first.range.lowerBound < next {
            losses[0] = EtcdLoss(
                range: next..<first.range.upperBound, isCertain: false, hasExactStart: false)
        }
        if isEnd { doubtsAll = false }
        groupByKey()
        // The replay has made again what compactions had removed.
        let compacted: Int64 = max(evidence.compactRevision, target)
        (evidence.compactRevision, evidence.finishedRevision) = (compacted, compacted)
        var removed: Set<Int> = []
        for (_, places) in keys {
            let old: [Int] = places.prefix { records[$0].position.revision <= compacted }
            guard let last = old.last else { continue }
            let isGone: Bool = records[last].isDelete && records[last].position.revision < compacted
            removed.formUnion(old.dropLast(isGone ? 0 : 1))
        }
        records = records.indices.filter { !removed.contains($0) }.map { records[$0] }
        groupByKey()
    }

    /// Takes what the log says about single keys. The changes follow all others.
    mutating func settle(_ verdicts: [Bytes: Trust], adding changes: [EtcdRecord]) {
        self.verdicts = verdicts
        guard let last = changes.last else { return }
        hasNewRevisions = true
        records += changes
        revision = last.position.revision
        groupByKey()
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

    func hasDoubtfulBytes(_ record: EtcdRecord) -> Bool {
        guard record.origin != .log else { return false }
        return doubtsAll || record.origin == .fragment
            || garbledPageBytes.map(record.spansPages) == true
    }

    /// Whether the record may be wrong, or of a key whose deletion has been compacted away, as a
    /// free page can hold.
    private func isDoubtful(_ record: EtcdRecord) -> Bool {
        hasDoubtfulBytes(record)
            || record.origin == .looseLeaf
                && (!evidence.isNewest || record.position.revision <= evidence.compactRevision)
    }

    /// The first revision at which the database may be wrong or lack a change, if there is one.
    var firstDoubt: Int64? {
        [losses.first?.range.lowerBound, records.first(where: isDoubtful)?.position]
            .compactMap { $0?.revision }.min()
    }

    /// The same for the key of one of the `newest` records.
    func firstDoubt(about record: EtcdRecord) -> Int64? {
        if isDoubtful(record) { return record.position.revision }
        // A change that has outlived a compaction was its key's last one up to that revision.
        let safe = max(record.position, EtcdPosition(revision: evidence.finishedRevision + 1))
        let next: Int = losses.firstPlace { $0.range.upperBound > safe }
        return next < losses.count ? losses[next].range.lowerBound.revision : nil
    }

    /// For a key's last record of all.
    func trust(_ record: EtcdRecord) -> Trust {
        verdicts[record.key] ?? (firstDoubt(about: record) == nil ? .certain : .doubtful)
    }

    /// Whether the key of one of the `newest` records may really have had another state then.
    func mayBeStale(_ record: EtcdRecord, at revision: Int64) -> Bool {
        if revision == 0 { return trust(record) != .certain }
        return firstDoubt(about: record).map { $0 <= revision } ?? false
    }
}

extension Array {
    /// The first index from which `holds` is true of all elements, by binary search.
    func firstPlace(where holds: (Element) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if holds(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
