import Basics
import Bolt
import Documents
import EtcdAPI
import EtcdMessages
import Keyspace

/// A damaged place in etcd's file.
struct EtcdDamage {
    var offset: Int?
    var reason: String
    var held: String
}

/// A list of etcd's buckets, with what is readable of all but the bucket `key`.
struct EtcdRoot {
    private(set) var keys: BoltPages.Tree?
    var buckets: [String: [Bytes: Bytes]] = [:]
    private(set) var damagedBuckets: Set<String> = []
    private(set) var damage: [EtcdDamage] = []
    /// Equal in two roots that have the same bucket `key`.
    private(set) var keysIdentity: Bytes = []

    /// Stands for a root that is lost.
    init() {}

    /// Nil unless this page leads to a whole list of buckets, one of which is `key`.
    init?(_ file: BoltPages, page number: Int, mayBeFree: Bool) {
        var trees: [(name: String, tree: BoltPages.Tree?)] = []
        var (isWhole, identity): (Bool, Bytes) = (true, [])
        file.walk(.page(number), mayBeFree: mayBeFree) { slot in
            guard let page = slot.page, page.isWhole else { return isWhole = false }
            for case let element? in page.elements where page.kind == .leaf {
                let name = String(decoding: page.bytes[element.key], as: UTF8.self)
                if name.utf8.contains(0) { isWhole = false }
                if name == "key" { identity = Bytes(page.bytes[element.value]) }
                trees.append((name, page.bucket(element)))
            }
        }
        guard isWhole, let keys = trees.first(where: { $0.name == "key" })?.tree else { return nil }
        (self.keys, keysIdentity) = (keys, identity)
        for (name, tree) in trees where name != "key" {
            var pairs: [Bytes: Bytes] = [:]
            var bad: [Int] = tree == nil ? [number] : []
            if let tree {
                file.walk(tree, mayBeFree: mayBeFree) { slot in
                    guard slot.page?.kind != .branch else { return }
                    let found: [Bytes: Bytes] = slot.page.map { Self.pairs($0, of: name) } ?? [:]
                    pairs.merge(found) { $1 }
                    if slot.page?.isWhole != true || found.count != slot.page?.elements.count {
                        bad.append(slot.number)
                    }
                }
            }
            buckets[name] = pairs
            if !bad.isEmpty { damagedBuckets.insert(name) }
            damage += bad.compactMap { file.damage(at: $0, held: "a part of the bucket \(name)") }
        }
    }

    /// The elements of a leaf that can belong to this bucket.
    static func pairs(_ page: BoltPage, of bucket: String) -> [Bytes: Bytes] {
        var found: [Bytes: Bytes] = [:]
        for case let element? in page.elements where !element.isBucket {
            let (key, value) = (Bytes(page.bytes[element.key]), Bytes(page.bytes[element.value]))
            if isValid(key, value, in: bucket) { found[key] = value }
        }
        return found
    }

    private static func isValid(_ key: Bytes, _ value: Bytes, in bucket: String) -> Bool {
        switch bucket {
        case "lease":
            guard key.count == 8, let lease = try? StoredLease(protobuf: value) else {
                return false
            }
            return lease.id != 0 && lease.id == Int64(bitPattern: key.bigEndian(at: 0))
                && lease.ttlSeconds > 0
        case "authUsers": return (try? StoredUser(protobuf: value))?.name == key
        case "authRoles": return (try? StoredRole(protobuf: value))?.name == key
        case "members": return (try? JSON.parse(value)) != nil
        case "meta", "auth", "cluster": return !key.contains(0)
        default: return true
        }
    }

    subscript(bucket: String, key: String) -> Bytes? {
        get { buckets[bucket]?[Bytes(key.utf8)] }
        set { buckets[bucket, default: [:]][Bytes(key.utf8)] = newValue }
    }

    subscript(lease id: Int64) -> Bytes? {
        get { buckets["lease"]?[Self.key(ofLease: id)] }
        set { buckets["lease", default: [:]][Self.key(ofLease: id)] = newValue }
    }

    private static func key(ofLease id: Int64) -> Bytes {
        var writer = ByteWriter()
        writer.writeBigEndian(UInt64(bitPattern: id))
        return writer.bytes
    }

    /// The leases that are readable.
    var leases: Set<Int64> {
        Set(buckets["lease", default: [:]].keys.map { Int64(bitPattern: $0.bigEndian(at: 0)) })
    }

    /// Nil if some are lost.
    var alarms: Set<EtcdGate.Alarm>? {
        guard !damagedBuckets.contains("alarm") else { return nil }
        return try? Set(buckets["alarm", default: [:]].keys.map { try EtcdGate.Alarm(stored: $0) })
    }

    /// Nil if that is lost.
    var isAuthEnabled: Bool? {
        if let flag = self["auth", "authEnabled"] { return flag != [0] }
        return keys == nil || damagedBuckets.contains("auth") ? nil : false
    }

    /// The users and roles that are readable.
    var auth: AuthState { (try? EtcdDatabase.auth(in: buckets, "")) ?? AuthState() }

    /// Nil if some users or roles are lost.
    var wholeAuth: AuthState? {
        guard keys != nil, damagedBuckets.isDisjoint(with: EtcdDatabase.authBuckets) else {
            return nil
        }
        return try? EtcdDatabase.auth(in: buckets, "")
    }

    mutating func store(_ auth: AuthState) {
        buckets.merge(EtcdDatabase.buckets(of: auth)) { $1 }
    }

    private func number(_ bucket: String, _ key: String) -> UInt64 {
        self[bucket, key].map { $0.count == 8 ? $0.bigEndian(at: 0) : 0 } ?? 0
    }

    private func revision(_ key: String) -> Int64 {
        self["meta", key].flatMap { EtcdPosition($0) }?.revision ?? 0
    }

    var appliedIndex: UInt64 { number("meta", "consistent_index") }
    /// Superseded changes up to here have all been removed.
    var finishedRevision: Int64 { revision("finishedCompactRev") }
    /// Superseded changes up to here may have been removed.
    var compactRevision: Int64 { max(revision("scheduledCompactRev"), finishedRevision) }

    /// Pages do not say which transaction wrote them, but these numbers grow with time.
    var progress: (Int64, Int64, UInt64, UInt64) {
        (compactRevision, finishedRevision, appliedIndex, number("auth", "authRevision"))
    }
}

extension BoltPages {
    /// Nil for a page that was cut off, because the cut is reported once for all of them.
    func damage(at number: Int, held: String) -> EtcdDamage? {
        guard number >= count else {
            return EtcdDamage(
                offset: number * pageBytes, reason: "page \(number) is damaged", held: held)
        }
        return number < pageEnd ?? 0
            ? nil : EtcdDamage(reason: "page \(number) is outside of the file", held: held)
    }

    /// Whether a SHA-256 follows the pages, as in the file of `etcdctl snapshot save`.
    var isSnapshot: Bool { fileBytes % pageBytes == 32 }
    var isCutOff: Bool { pageEnd ?? 0 > fileBytes / pageBytes }
}
