import Basics
import Bolt
import EtcdAPI
import Keyspace

/// All that is readable of a database of etcd, and of the log beside it. It keeps the keys and the
/// log in memory, but not the database's values.
struct EtcdRescue {
    let file: BoltPages
    var root: EtcdRoot
    var history: EtcdHistory
    var damage: [EtcdDamage] = []
    /// Whether `root` is known to be the list of buckets that etcd wrote last.
    let isRootExact: Bool
    /// Whether `root` has all users and roles as etcd had them last.
    var knowsUsers: Bool = false
    /// Whether `root` says rightly if authentication was on then.
    var knowsAuthSwitch: Bool = false
    /// What may be missing because of the log.
    var logLoss: String?
    /// The last revision that the log's replay has made; nil without one.
    var replayedRevision: Int64?
    var changesFromLog: Int = 0

    /// Whether any page that the database uses is damaged. It needs little memory.
    static func isNeeded(for file: BoltPages, hasRightHash: Bool) -> Bool {
        guard file.lostMetaPages.isEmpty, !file.isCutOff, let number = file.root,
            let root = EtcdRoot(file, page: number, mayBeFree: false), let keys = root.keys
        else { return true }
        let tree = EtcdKeyTree(file, keys, trustsZeros: hasRightHash, keepsRecords: false)
        return !root.damagedBuckets.isEmpty || !tree.isWhole
            || !file.isSnapshot && tree.isOutdated(in: file, root)
    }

    /// Throws if nothing in the file is etcd's.
    ///
    /// - Parameters:
    ///   - fault: what is known to be wrong with the file as a whole, such as its hash.
    ///   - trustsZeros: takes all zeros within values for data.
    init(_ place: Place, fault: String?, trustsZeros: Bool = false) throws {
        let hasLog: Bool = place.kind == .etcdDirectory
        let file = try BoltPages(place.file, mayBeLost: hasLog)
        // A snapshot's two meta pages are alike. In a member's file, the lost one may be the newer.
        let knowsMeta: Bool = file.lostMetaPages.count <= (file.isSnapshot ? 1 : 0)
        let end: Int = knowsMeta ? min(file.pageEnd ?? .max, file.count) : file.count
        var sweep = EtcdPageSweep(file, end: end)
        let named: EtcdRoot? = file.root.flatMap { EtcdRoot(file, page: $0, mayBeFree: false) }
        (self.file, isRootExact) = (file, knowsMeta && named != nil)
        let choice: Choice =
            if knowsMeta, let named { Choice(exact: named, file, trustsZeros: trustsZeros) } else {
                Choice(guessing: sweep, file, place)
            }
        sweep.carve(file, after: choice.tree.lostPages.map(\.number))
        root = choice.root
        guard
            root.keys != nil || !sweep.records.isEmpty || !sweep.suspects.isEmpty || file.isCutOff
                || hasLog && file.root == nil
        else { throw DumpError("\(place.path): no database of etcd 3.x: it has no bucket \"key\"") }
        let evidence = EtcdHistory.Evidence(
            compactRevision: root.compactRevision, finishedRevision: root.finishedRevision,
            isNewest: choice.isNewest, hasAllLeaves: choice.hasAllLeaves(sweep, file))
        history = EtcdHistory(choice.tree, sweep, evidence)
        damage = Self.frameDamage(file, hasRoot: named != nil) + root.damage + choice.damage
        let isGarbled: Bool = damage.compactMap(\.offset).contains { offset in
            file.bytes(ofPage: offset / file.pageBytes).map { !$0.isBlank($0.indices) } ?? false
        }
        if isGarbled { history.garbledPageBytes = file.pageBytes }
        var fault: String? = fault
        if choice.tree.gaps.isEmpty, !history.isConsistent {
            fault = fault ?? "the changes of a key do not follow from one another"
            history.doubtsAll = true
        }
        if let fault {
            if damage.isEmpty { history.doubtsAll = true }
            damage.append(EtcdDamage(reason: fault, held: "a part of the database"))
        }
        let isRootCurrent: Bool = isRootExact || choice.isNewest
        knowsUsers = isRootCurrent && root.wholeAuth != nil
        knowsAuthSwitch = isRootCurrent && root.isAuthEnabled != nil
        if hasLog { try takeLog(of: place) }
        if !isRootExact || root.damagedBuckets.contains("lease") { adopt(leases: sweep.leases) }
    }

    /// A lease on a free page may have been revoked, but then its keys were deleted with it.
    private mutating func adopt(leases: [Bytes: Bytes]) {
        let used = Set(history.newest(in: .all, at: 0).map { UInt64(bitPattern: $0.lease) })
        let wanted: [Bytes: Bytes] = leases.filter { used.contains($0.key.bigEndian(at: 0)) }
        root.buckets["lease", default: [:]].merge(wanted) { own, _ in own }
    }

    private static func frameDamage(_ file: BoltPages, hasRoot: Bool) -> [EtcdDamage] {
        var found: [EtcdDamage?] = file.lostMetaPages.map {
            file.damage(at: $0, held: "a meta page")
        }
        if file.isCutOff, let end = file.pageEnd {
            let reason: String =
                "the file is cut off: it has \(file.fileBytes / file.pageBytes) of its \(end) pages"
            found.append(EtcdDamage(reason: reason, held: "a part of the database"))
        }
        if !hasRoot, let root = file.root {
            found.append(file.damage(at: root, held: "the list of buckets"))
        }
        return found.compactMap { $0 }
    }

    /// Reads a record's value.
    var value: (EtcdRecord) throws -> Bytes {
        { [file] record in try record.loggedValue ?? file.read(record.value) }
    }

    func keyValue(_ record: EtcdRecord) throws -> KeyValue { record.keyValue(try value(record)) }

    /// The keys that exist at a revision, or at the end for 0.
    func state(_ range: KeyRange = .all, at revision: Int64 = 0) -> [EtcdRecord] {
        history.newest(in: range, at: revision).filter { !$0.isDelete }
    }
}

/// The root and the tree that a rescue goes by.
private struct Choice {
    var root = EtcdRoot()
    var tree = EtcdKeyTree()
    var damage: [EtcdDamage] = []
    var isNewest: Bool = false

    init(exact root: EtcdRoot, _ file: BoltPages, trustsZeros: Bool) {
        self.root = root
        if let keys = root.keys { tree = EtcdKeyTree(file, keys, trustsZeros: trustsZeros) }
        (damage, isNewest) = (tree.damage, !root.damagedBuckets.contains("meta"))
        // A snapshot's free pages can hold what etcd wrote while it was being copied.
        guard root.keys != nil, !file.isSnapshot, tree.isOutdated(in: file, root) else { return }
        (tree, isNewest) = (EtcdKeyTree(), false)
        damage.append(
            EtcdDamage(reason: "a page has outdated content", held: "a part of the bucket key"))
    }

    /// Takes the newest list of buckets on any page. Its tree counts as the newest only if no later
    /// one can have been lost.
    init(guessing sweep: EtcdPageSweep, _ file: BoltPages, _ place: Place) {
        let roots: [EtcdRoot] = sweep.roots.compactMap { EtcdRoot(file, page: $0, mayBeFree: true) }
        guard let best = roots.max(by: { $0.progress < $1.progress }), let keys = best.keys else {
            return
        }
        (root, tree) = (best, EtcdKeyTree(file, keys, mayBeFree: true))
        let isOnlyTree: Bool = roots.allSatisfy {
            $0.progress < best.progress || $0.keysIdentity == best.keysIdentity
        }
        let end: EtcdPosition = max(
            tree.gaps.last?.upperBound ?? .first, tree.records.last?.position.next ?? .first,
            EtcdPosition(revision: best.compactRevision + 1))
        let lostOnlyMeta: Bool = file.isSnapshot && file.root == nil && sweep.suspects.isEmpty
        isNewest =
            isOnlyTree && best.compactRevision == best.finishedRevision
            && !best.damagedBuckets.contains("meta") && sweep.records.keys.allSatisfy { $0 < end }
            && (lostOnlyMeta && tree.isWhole || Self.logEnds(at: best.appliedIndex, place))
        if isNewest {
            damage = tree.damage
        } else if tree.isWhole {
            tree.doubtEnd()
        } else {
            // An old tree may lead to pages that have been used again.
            tree = EtcdKeyTree()
        }
    }

    /// Whether etcd's log shows that nothing changed the bucket `key` after this entry.
    private static func logEnds(at index: UInt64, _ place: Place) -> Bool {
        guard place.kind == .etcdDirectory,
            let log = try? EtcdEntries(folder: place.etcdLogPath, filesMax: 2), log.damage.isEmpty,
            log.entries.contains(where: { $0.index == index })
        else { return false }
        return !log.entries.lazy.filter { $0.index > index }.map { Described($0) }
            .contains { $0.isWrite || ["compact", "damaged"].contains($0.type) }
    }

    /// A lost page was a branch if more live records belong below it than all suspect pages could
    /// have held.
    func hasAllLeaves(_ sweep: EtcdPageSweep, _ file: BoltPages) -> Bool {
        guard isNewest, !file.isCutOff, !tree.hasDamagedLeaf,
            sweep.suspects == Set(tree.lostPages.map(\.number))
        else { return false }
        return tree.lostPages.allSatisfy { _, range in
            let live: [EtcdRecord] = sweep.records.values.filter {
                range.contains($0.position) && $0.position.revision > root.compactRevision
            }
            let bytes: Int = live.reduce(0) {
                $0 + EtcdPosition.byteCount + $1.key.count + $1.value.count
            }
            return bytes > sweep.suspects.count * file.pageBytes
        }
    }
}
