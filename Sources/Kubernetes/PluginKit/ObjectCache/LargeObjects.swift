import Basics
import Kinds
import Objects
import Store

/// The large Secrets and ConfigMaps that one store watch has seen, without their data. Each is as
/// it is at the feed's revision, whether or not its kind is loaded, so a load need not read it.
struct LargeObjects: Sendable {
    private static let bytesMax: Int = 8 << 20
    private static let prefixes: [(kind: ResourceKind, start: Bytes)] = OmittedData.kinds.map {
        ($0, $0.prefix().start)
    }

    private var objects: [BytesKey: CachedObject] = [:]
    private var byteCount: Int = 0

    /// Nil unless the value may be that of a large object.
    static func kind(of keyValue: KeyValue) -> ResourceKind? {
        guard keyValue.value.count >= OmittedData.valueBytesMin else { return nil }
        return prefixes.first { keyValue.key.hasPrefix($0.start) }?.kind
    }

    /// Must follow every change of a key. It takes no further objects while it is full.
    mutating func replace(_ key: Bytes, with object: CachedObject?) {
        if !objects.isEmpty, let old: CachedObject = objects.removeValue(forKey: BytesKey(key)) {
            byteCount -= Self.size(of: old)
        }
        guard let object, byteCount + Self.size(of: object) <= Self.bytesMax else { return }
        objects[BytesKey(object.key)] = object
        byteCount += Self.size(of: object)
    }

    /// The known objects of a kind, and in key order the ranges that hold all its others.
    func split(_ kind: ResourceKind) -> (known: [CachedObject], rest: [KeyRange]) {
        let known: [CachedObject] = KeyOrder.sorted(objects.values.filter { $0.kind == kind })
        var last: KeyRange = kind.prefix()
        var rest: [KeyRange] = []
        for object in known {
            if last.start != object.key {
                rest.append(KeyRange(start: last.start, end: .before(object.key)))
            }
            last.start = object.key + [0]
        }
        return (known, rest + [last])
    }

    private static func size(of object: CachedObject) -> Int {
        1024 + object.heldBytes + (object.outline?.bytes.count ?? 0) + (object.columns?.count ?? 0)
    }
}
