import Basics
import Documents
import EtcdAPI
import EtcdMessages
import Keyspace

/// The newest unbroken part of a member's log, lined up with its database. It reads no file.
/// docs/internals/store/etcd-rescue.md explains the rules.
struct EtcdJournal {
    /// Every change from this revision on comes from the step at this place or a later one.
    struct Anchor {
        var place: Int
        var revision: Int64

        /// That of a log which begins with an empty store.
        static let beginning: Anchor = Anchor(place: 0, revision: EtcdPosition.first.revision)
    }

    /// Enabling authentication takes a user and a role for it, and each raises the auth revision.
    private static let enabledAuthRevisionMin: UInt64 = 3

    private(set) var steps: [EtcdStep]
    /// In order. Each is a put that the database has as well.
    private(set) var anchors: [Anchor] = []
    /// Whether the store was empty before the first step.
    let beginsEmpty: Bool
    /// The place of the first step that the root lacks; nil if the steps do not join the root.
    let rootPlace: Int?
    /// Whether entries are missing between the root's last one and the first step.
    let beginsAfterRoot: Bool
    /// False if the member is known to have had later entries.
    var reachesEnd: Bool
    /// Users and roles after the last committed step; nil if they are not known.
    private(set) var auth: AuthState?
    /// Whether authentication is known to be off then, even if the users are not known.
    private(set) var isAuthOff: Bool = false

    /// - Parameters:
    ///   - records: what is left of the database, without those whose bytes are in doubt.
    ///   - isOnlyVoter: asked if the last entries are not known to be committed.
    init(
        _ log: EtcdEntries, _ root: EtcdRoot, _ records: [EtcdRecord],
        value: (EtcdRecord) throws -> Bytes, isOnlyVoter: () -> Bool
    ) rethrows {
        let run: [EtcdEntries.Entry] = log.lastRun
        let (first, last): (UInt64, UInt64) = (run.first?.index ?? .max, run.last?.index ?? 0)
        let applied: UInt64 = root.appliedIndex
        let all: [EtcdStep] = run.compactMap { entry in
            entry.decoded.map { EtcdStep(index: entry.index, request: $0) }
        }
        steps = all
        beginsEmpty = log.beginsEmpty && first == 1
        let hasGap: Bool = applied > 0 && last > 0 && first > applied.saturatingAdd(1)
        beginsAfterRoot = hasGap
        reachesEnd = !log.isEndDamaged && last > 0 && last >= applied
        rootPlace =
            applied > 0 && !hasGap && applied <= last
            ? all.firstIndex { $0.index > applied } ?? all.count : nil
        anchors = try Self.anchors(all, records, value)
        // etcd does not sync its log for a new commit index alone.
        var commit: UInt64 = max(log.commit, applied, anchors.last.map { all[$0.place].index } ?? 0)
        let tail: [EtcdEntries.Entry] = run.filter { $0.index > commit }
        if !tail.isEmpty, !tail.contains(where: \.isOfMembers), isOnlyVoter() { commit = .max }
        for place in steps.indices { steps[place].isCommitted = steps[place].index <= commit }
        findGates(root)
        findLeases(root)
    }

    // MARK: Anchors

    private struct Fingerprint: Hashable {
        let key: Bytes
        let count: Int
        let checksum: UInt32

        init(_ key: Bytes, _ value: Bytes) {
            (self.key, count, checksum) = (key, value.count, CRC32C.checksum(value))
        }
    }

    /// A put counts if one entry and one record have its key and value. An older put could have
    /// been repeated, so it takes three such revisions in a row, in the order of their entries.
    private static func anchors(
        _ steps: [EtcdStep], _ records: [EtcdRecord], _ value: (EtcdRecord) throws -> Bytes
    ) rethrows -> [Anchor] {
        var places: [Fingerprint: Set<Int>] = [:]
        for (place, step) in steps.enumerated() {
            for put in step.puts where !put.ignoresValue {
                places[Fingerprint(put.key, put.value), default: []].insert(place)
            }
        }
        let keys = Set(places.keys.map(\.key))
        var counts: [Fingerprint: Int] = [:]
        var firstPuts: [(revision: Int64, print: Fingerprint?)] = []
        for record in records where !record.isDelete {
            let print: Fingerprint? =
                keys.contains(record.key) ? Fingerprint(record.key, try value(record)) : nil
            if let print { counts[print, default: 0] += 1 }
            guard firstPuts.last?.revision != record.position.revision else { continue }
            firstPuts.append((record.position.revision, print))
        }
        var (found, row): ([Anchor], [Anchor]) = ([], [])
        func endRow() {
            if row.count >= 3, row[0].place > found.last?.place ?? -1 { found += row }
            row = []
        }
        for (revision, print) in firstPuts {
            guard let print, let matches = places[print] else {
                endRow()
                continue
            }
            guard matches.count == 1, counts[print] == 1, let place = matches.first else {
                continue
            }
            if let last = row.last, Int64(place - last.place) < revision - last.revision {
                endRow()
            }
            row.append(Anchor(place: place, revision: revision))
        }
        endRow()
        return found
    }

    /// The puts among these records whose key and value no step has.
    func unlogged(_ records: [EtcdRecord], value: (EtcdRecord) throws -> Bytes) rethrows
        -> Set<EtcdPosition>
    {
        let puts: [PutRequest] = steps.flatMap(\.puts)
        let logged = Set(puts.map { Fingerprint($0.key, $0.value) })
        let kept = Set(puts.filter(\.ignoresValue).map(\.key))
        let found: [EtcdRecord] = try records.filter {
            try !$0.isDelete && !kept.contains($0.key)
                && !logged.contains(Fingerprint($0.key, value($0)))
        }
        return Set(found.map(\.position))
    }

    // MARK: Users and alarms

    /// What is known at one place holds back to the last step that could have changed it.
    private func start(before place: Int, changedBy changes: (EtcdStep) -> Bool) -> Int {
        steps[..<place].lastIndex(where: changes).map { $0 + 1 } ?? 0
    }

    private mutating func findGates(_ root: EtcdRoot) {
        // A put that took effect met no alarm, and its header shows if nobody could be logged in.
        let witnesses: [Int] = [anchors.first, anchors.last].compactMap { $0?.place }
        var offFrom: [Int] =
            witnesses
            .filter { steps[$0].request.authRevision < Self.enabledAuthRevisionMin }
        var authFrom: [Int: AuthState] = beginsEmpty ? [0: AuthState()] : [:]
        var alarmsFrom: [Int: Set<EtcdGate.Alarm>] = beginsEmpty ? [0: []] : [:]
        for place in witnesses { alarmsFrom[start(before: place, changedBy: \.changesAlarms)] = [] }
        if let rootPlace {
            if root.isAuthEnabled == false { offFrom.append(rootPlace) }
            if let stored = root.wholeAuth {
                authFrom[start(before: rootPlace, changedBy: \.changesAuth)] = stored
            }
            if let alarms = root.alarms {
                alarmsFrom[start(before: rootPlace, changedBy: \.changesAlarms)] = alarms
            }
        }
        offFrom = offFrom.map { start(before: $0, changedBy: \.switchesAuth) }
        var gate = EtcdGate()
        var (knowsUsers, knowsAlarms, isOff): (Bool, Bool, Bool) = (false, false, false)
        for place in 0...steps.count {
            if let known = authFrom[place] { (gate.auth, knowsUsers) = (known, true) }
            if let known = alarmsFrom[place] { (gate.alarms, knowsAlarms) = (known, true) }
            if offFrom.contains(place) { isOff = true }
            guard place < steps.count else { break }
            let step: EtcdStep = steps[place]
            if knowsAlarms, knowsUsers || isOff { steps[place].gate = gate }
            if step.enablesAuth { isOff = false }
            if step.isCommitted, knowsUsers || !step.changesAuth { gate.take(step.request) }
        }
        auth = knowsUsers ? gate.auth : nil
        let mayBeEnabled: Bool = steps.contains { !$0.isCommitted && $0.enablesAuth }
        isAuthOff = !mayBeEnabled && (knowsUsers ? !gate.auth.isEnabled : isOff)
    }

    // MARK: Leases

    private mutating func findLeases(_ root: EtcdRoot) {
        var mentioned: Set<Int64> = []
        for step in steps[..<(rootPlace ?? 0)] {
            if case .leaseGrant(let id, _) = step.command { mentioned.insert(id) }
            if let id = step.revokedLease { mentioned.insert(id) }
        }
        let stored: Set<Int64> = root.leases
        let isWhole: Bool = !root.damagedBuckets.contains("lease")
        var known: [Int64: Bool?] = [:]
        func exists(_ id: Int64) -> Bool? {
            if let answer = known[id] { return answer }
            if beginsEmpty { return false }
            guard rootPlace != nil, !mentioned.contains(id) else { return nil }
            return stored.contains(id) ? true : isWhole ? false : nil
        }
        for (place, step) in steps.enumerated() {
            for put in step.puts where put.lease != 0 {
                let answer: Bool? = exists(put.lease)
                steps[place].leases[put.lease] = answer
            }
            let change: (id: Int64, exists: Bool)? =
                step.grantedLease.map { ($0.id, true) } ?? step.revokedLease.map { ($0, false) }
            guard let change, exists(change.id) != change.exists else { continue }
            let isAdmitted: Bool? = step.isAdmitted()
            if isAdmitted == false { continue }
            known.updateValue(isAdmitted == nil ? nil : change.exists, forKey: change.id)
        }
    }

    /// Brings the root's leases up to the end of the log.
    ///
    /// - Parameter used: the leases that keys are still on, whose revocation must have failed.
    func updateLeases(of root: inout EtcdRoot, used: Set<Int64>) {
        let from: Int = root.damagedBuckets.contains("lease") ? 0 : rootPlace ?? 0
        for step in steps[from...] where step.isCommitted && step.isAdmitted() != false {
            if let lease = step.grantedLease, root[lease: lease.id] == nil {
                root[lease: lease.id] = lease.protobufBytes
            }
            if let id = step.revokedLease, !used.contains(id) { root[lease: id] = nil }
        }
    }
}

extension EtcdStep {
    /// etcd refuses a longer time to live.
    private static let ttlSecondsMax: Int64 = 9_000_000_000

    fileprivate var grantedLease: StoredLease? {
        guard case .leaseGrant(let id, let seconds) = command, id != 0,
            seconds <= Self.ttlSecondsMax
        else { return nil }
        return StoredLease(id: id, ttlSeconds: max(1, seconds))
    }
}
