import Basics
import EtcdAPI
import Keyspace

/// Makes etcd's changes again, from a state that is known in full and the log after it.
///
/// The log has requests, but neither their outcomes nor their revisions. So each request is
/// evaluated as etcd did, and compared with the records that the database still has.
struct EtcdLogReplay {
    enum End: Equatable {
        case finished
        /// Nothing tells whether the step at this place took effect.
        case undecided(place: Int)
        /// The database has another change at this revision.
        case contradicted(revision: Int64)
    }

    /// In order.
    private(set) var records: [EtcdRecord] = []
    private(set) var revision: Int64
    /// The newest compaction among the steps; 0 if there is none.
    private(set) var compactRevision: Int64 = 0

    /// Whether a certain step's value wins over the database's, which has no checksum.
    var trustsLoggedValues: Bool
    /// The records that have lost in that way.
    private(set) var changedValues: [EtcdPosition] = []

    private let journal: EtcdJournal
    private let start: EtcdJournal.Anchor
    private let value: (EtcdRecord) throws -> Bytes
    private let survivors: [Int64: [EtcdRecord]]
    /// Every key that exists at any step, in order.
    private let names: [Bytes]
    private let sorted: SortedKeys
    private var live: [Bytes: EtcdRecord] = [:]
    private var attached: [Int64: Set<Bytes>] = [:]

    /// - Parameters:
    ///   - state: the keys before `start`.
    ///   - survivors: the database's intact records from `start` on.
    init(
        _ journal: EtcdJournal, from start: EtcdJournal.Anchor, state: [EtcdRecord],
        survivors: [EtcdRecord], value: @escaping (EtcdRecord) throws -> Bytes
    ) {
        (self.journal, self.start, self.value) = (journal, start, value)
        revision = start.revision - 1
        trustsLoggedValues = start.revision <= EtcdPosition.first.revision
        self.survivors = Dictionary(grouping: survivors, by: \.position.revision)
        let written: [Bytes] = journal.steps[start.place...].flatMap { $0.puts.map(\.key) }
        names = Set(state.map(\.key) + written).sorted(by: isOrderedBefore)
        sorted = SortedKeys(names)
        for record in state { take(record) }
    }

    mutating func run() throws -> End {
        for place in journal.steps.indices[start.place...] {
            let step: EtcdStep = journal.steps[place]
            let isAdmitted: Bool? = step.isAdmitted { Array(attached[$0] ?? []) }
            if isAdmitted == false { continue }
            if case .compact(let target) = step.command, step.isCommitted, target <= revision {
                compactRevision = max(compactRevision, target)
            }
            var isSure: Bool = isAdmitted == true
            let changes: [EtcdRecord] = try self.changes(of: step, isSure: &isSure)
            if changes.isEmpty { continue }
            let known: [EtcdRecord] = survivors[revision + 1] ?? []
            if !isSure, known.isEmpty { return .undecided(place: place) }
            let comparesValues: Bool = !isSure || !trustsLoggedValues
            guard try agree(known, changes, comparesValues: comparesValues) else {
                if isSure { return .contradicted(revision: revision + 1) }
                continue
            }
            for record in known where !comparesValues {
                let isSame: Bool = try agree([record], changes, comparesValues: true)
                if !isSame { changedValues.append(record.position) }
            }
            revision += 1
            records += changes
            for change in changes { take(change) }
        }
        return .finished
    }

    private func agree(_ known: [EtcdRecord], _ changes: [EtcdRecord], comparesValues: Bool) throws
        -> Bool
    {
        try known.allSatisfy { record in
            guard record.position.sub < changes.count else { return false }
            let change: EtcdRecord = changes[Int(record.position.sub)]
            guard change.key == record.key, change.isDelete == record.isDelete else { return false }
            if record.isDelete { return true }
            guard change.version == record.version, change.createRevision == record.createRevision,
                change.valueBytes == record.valueBytes
            else { return false }
            return try !comparesValues || value(change) == value(record)
        }
    }

    private mutating func take(_ record: EtcdRecord) {
        if let old = live[record.key], old.lease != 0 { attached[old.lease]?.remove(record.key) }
        live[record.key] = record.isDelete ? nil : record
        if record.lease != 0 { attached[record.lease, default: []].insert(record.key) }
    }

    private func existing(in range: KeyRange) -> [EtcdRecord] {
        if range.end == .single { return [live[range.start]].compactMap { $0 } }
        return names[sorted.places(of: range)].compactMap { live[$0] }
    }

    // MARK: One request

    /// What the step changes if it is admitted. It clears `isSure` if the step may have failed.
    private func changes(of step: EtcdStep, isSure: inout Bool) throws -> [EtcdRecord] {
        var changes: [EtcdRecord] = []
        var deleted: Set<Bytes> = []
        func next() -> EtcdPosition {
            EtcdPosition(revision: revision + 1, sub: Int64(changes.count))
        }
        func delete(_ keys: [Bytes]) {
            for key in keys where deleted.insert(key).inserted {
                changes.append(EtcdRecord(deleting: key, at: next()))
            }
        }
        if let id = step.revokedLease { delete((attached[id] ?? []).sorted(by: isOrderedBefore)) }
        guard case .transaction(let transaction) = step.command else { return changes }
        for operation in try path(of: transaction) {
            switch operation {
            case .put(let put):
                let old: EtcdRecord? = live[put.key]
                if old == nil, put.ignoresValue || put.ignoresLease { return [] }
                if put.lease != 0, attached[put.lease]?.isEmpty != false {
                    if step.leases[put.lease] == false { return [] }
                    if step.leases[put.lease] == nil { isSure = false }
                }
                let kept: Bytes? = put.ignoresValue ? try old.map(value) : nil
                changes.append(
                    EtcdRecord(
                        putting: put.key, kept ?? put.value,
                        lease: put.ignoresLease ? old?.lease ?? 0 : put.lease, at: next(),
                        over: old))
            case .deleteRange(let deletion): delete(existing(in: deletion.range).map(\.key))
            case .range(let read) where read.revision > 0:
                if read.revision > revision || read.revision < compactRevision { return [] }
                // A compaction before the first step can have reached up to that step.
                if read.revision < start.revision - 1 { isSure = false }
            case .range, .transaction: break
            }
        }
        return changes
    }

    /// The operations that run. etcd evaluates all compares, also nested ones, before any of them.
    private func path(of transaction: TransactionRequest) throws -> [Operation] {
        let branch: [Operation] =
            try transaction.compares.allSatisfy(holds) ? transaction.success : transaction.failure
        return try branch.flatMap { operation -> [Operation] in
            guard case .transaction(let nested) = operation else { return [operation] }
            return try path(of: nested)
        }
    }

    private func holds(_ compare: Compare) throws -> Bool {
        let found: [EtcdRecord] = existing(in: compare.range)
        if found.isEmpty { return compare.holdsForMissing }
        return try found.allSatisfy { record in
            try compare.holds(
                version: record.version, createRevision: record.createRevision,
                modRevision: record.position.revision, lease: record.lease
            ) { () throws in try value(record) }
        }
    }
}
