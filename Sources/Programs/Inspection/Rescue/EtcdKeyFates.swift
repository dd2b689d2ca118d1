import Basics
import EtcdAPI
import Keyspace

/// What the log says about each key where it cannot be replayed, because the state before it is
/// not known in full. A request without conditions settles its keys whatever they were before. Any
/// other request only puts the keys that it names in doubt.
struct EtcdKeyFates {
    private enum State {
        case absent
        /// As the key's newest record has it.
        case stored
        case logged(value: Bytes, lease: Int64)
    }

    private struct Fate {
        var newest: EtcdRecord?
        var state: State
        var trust: EtcdHistory.Trust
        /// The first step that can have changed the key without a trace in the database.
        var from: Int
        /// The leases that it may be on.
        var leases: Set<Int64> = []
    }

    private let value: (EtcdRecord) throws -> Bytes
    private var fates: [Bytes: Fate] = [:]
    private var attached: [Int64: Set<Bytes>] = [:]

    /// - Parameter anchors: in the order of their revisions.
    init(
        _ steps: [EtcdStep], anchors: [EtcdJournal.Anchor], _ history: EtcdHistory,
        value: @escaping (EtcdRecord) throws -> Bytes
    ) throws {
        self.value = value
        func place(covering revision: Int64) -> Int? {
            let next: Int = anchors.firstPlace { $0.revision > revision }
            return next > 0 ? anchors[next - 1].place : nil
        }
        var certain: Set<Bytes> = []
        for record in history.newest(in: .all, at: 0) {
            guard let doubt = history.firstDoubt(about: record) else {
                certain.insert(record.key)
                continue
            }
            let from: Int? = history.hasDoubtfulBytes(record) ? nil : place(covering: doubt)
            fates[record.key] = Fate(
                newest: record, state: record.isDelete ? .absent : .stored,
                trust: from == nil ? .doubtful : .certain, from: from ?? 0)
            attach(record.key, to: record.lease)
        }
        if let loss = history.losses.first {
            let from: Int = place(covering: loss.range.lowerBound.revision) ?? 0
            for put in steps[from...].flatMap(\.puts)
            where fates[put.key] == nil && !certain.contains(put.key) {
                fates[put.key] = Fate(state: .absent, trust: .certain, from: from)
            }
        }
        let names: [Bytes] = fates.keys.sorted(by: isOrderedBefore)
        let sorted = SortedKeys(names)
        for (place, step) in steps.enumerated() where step.mayChangeKeys {
            let isAdmitted: Bool? = step.isAdmitted()
            if isAdmitted == false { continue }
            let isSure: Bool = isAdmitted == true && step.isUnconditional
            for range in step.deletions {
                for key in names[sorted.places(of: range)] { delete(key, place, isSure: isSure) }
            }
            for put in step.puts { try take(put, place, isSure: isSure) }
            guard let id = step.revokedLease else { continue }
            for key in attached[id] ?? [] {
                guard let fate = fates[key], fate.leases.contains(id) else { continue }
                delete(key, place, isSure: isAdmitted == true && fate.trust == .certain)
            }
        }
    }

    private mutating func attach(_ key: Bytes, to lease: Int64) {
        guard lease != 0 else { return }
        fates[key]?.leases.insert(lease)
        attached[lease, default: []].insert(key)
    }

    private mutating func delete(_ key: Bytes, _ place: Int, isSure: Bool) {
        guard var fate = fates[key], place >= fate.from else { return }
        switch fate.state {
        case _ where isSure: (fate.state, fate.trust, fate.leases) = (.absent, .certain, [])
        case .absent: break
        // Neither the put nor the deletion is sure, and the database has no trace of the key.
        case .logged where fate.trust == .doubtful && fate.newest == nil: fate.state = .absent
        case .stored, .logged: fate.trust = .doubtful
        }
        fates[key] = fate
    }

    private mutating func take(_ put: PutRequest, _ place: Int, isSure: Bool) throws {
        guard var fate = fates[put.key], place >= fate.from else { return }
        var written: State = .logged(value: put.value, lease: put.lease)
        if let newest = fate.newest, !newest.isDelete, newest.lease == put.lease,
            newest.valueBytes == put.value.count, try value(newest) == put.value
        {
            written = .stored
        }
        if isSure {
            (fate.state, fate.trust, fate.leases) = (written, .certain, [])
        } else if case .absent = fate.state {
            if !put.ignoresValue { (fate.state, fate.trust) = (written, .doubtful) }
        } else {
            if fate.trust == .certain { fate.trust = .outdated }
            // The database shows that this value was written. A doubtful key gets the likeliest.
            if case .stored = written { fate.state = written }
            if fate.trust == .doubtful, !put.ignoresValue { fate.state = written }
        }
        fates[put.key] = fate
        attach(put.key, to: put.lease)
    }

    var trust: [Bytes: EtcdHistory.Trust] { fates.mapValues(\.trust) }

    /// The changes that bring the database's keys to their fates. Their true revisions are not
    /// known, so they get new ones.
    func changes(after revision: Int64) -> [EtcdRecord] {
        var changes: [EtcdRecord] = []
        for (key, fate) in fates.sorted(by: { isOrderedBefore($0.key, $1.key) }) {
            let position = EtcdPosition(revision: revision + 1 + Int64(changes.count))
            let old: EtcdRecord? = fate.newest.flatMap { $0.isDelete ? nil : $0 }
            switch fate.state {
            case .stored: break
            case .absent: if old != nil { changes.append(EtcdRecord(deleting: key, at: position)) }
            case .logged(let value, let lease):
                changes.append(
                    EtcdRecord(putting: key, value, lease: lease, at: position, over: old))
            }
        }
        return changes
    }
}

extension EtcdStep {
    /// Whether a transaction does the same in every state of the keys.
    fileprivate var isUnconditional: Bool {
        guard case .transaction(let transaction) = command else { return false }
        return transaction.compares.isEmpty && transaction.failure.isEmpty
            && transaction.success.allSatisfy { operation in
                switch operation {
                case .put(let put):
                    !put.ignoresValue && !put.ignoresLease
                        && (put.lease == 0 || leases[put.lease] == true)
                case .range(let read): read.revision <= 0
                case .deleteRange: true
                case .transaction: false
                }
            }
    }
}
