import Basics
import Store

/// The keys and values of the Kubernetes load, and what the answers about them must say.
///
/// A value is text that compresses as objects do. It begins with its key's version, and an update
/// also changes its last bytes, as a new status would.
struct ObjectSet {
    /// What is read of one of etcd's `KeyValue` messages.
    struct Stored {
        var number: Int = 0
        var revision: Int64 = 0
        var version: UInt64 = 0
    }

    static let resources: Int = 4
    static let valueBytesMin: Int = 128
    private static let digits: Int = 9
    private static let statusBytes: Int = 64
    private static let offsets: Int = 1 << 20

    let valueBytes: Int
    private var text: Bytes = []
    private var random: SeededRandom

    init(valueBytes: Int, seed: UInt64) {
        self.valueBytes = valueBytes
        random = SeededRandom(seed: seed)
        var fixed = SeededRandom(seed: 7)
        let words: [Bytes] = (0..<1000).map { _ in
            (0..<4 + fixed.below(12)).map { _ in UInt8(0x61 + fixed.below(26)) } + [0x20]
        }
        while text.count < Self.offsets + valueBytes { text += words[fixed.below(words.count)] }
    }

    /// Each size has its own keys, so that loads of several sizes can share a store.
    func prefix(of resource: Int) -> Bytes {
        Bytes("/registry/size-\(valueBytes)-resource-\(resource)/default/".utf8)
    }

    func key(_ number: Int) -> Bytes {
        prefix(of: number % Self.resources) + Workload.key(number).suffix(Self.digits)
    }

    mutating func value(_ number: Int, version: UInt64) -> Bytes {
        let start: Int = number * 4099 % Self.offsets
        var value = Bytes(text[start..<start + valueBytes])
        for place in 0..<8 { value[place] = UInt8(truncatingIfNeeded: version >> (8 * place)) }
        for place in valueBytes - Self.statusBytes..<valueBytes {
            value[place] = UInt8(0x61 + random.below(16))
        }
        return value
    }

    /// Throws unless the value has the right size, and belongs to the message's version.
    func read(_ keyValue: WireFields) throws(WatchFault) -> Stored {
        var fields: WireFields = keyValue
        var stored = Stored()
        var written: UInt64?
        while let field = try fields.next() {
            switch field.number {
            case 1: stored.number = try fields.number(ending: field, digits: Self.digits)
            case 3: stored.revision = Int64(clamping: field.value)
            case 4: stored.version = field.value
            case 5 where field.range.count == valueBytes:
                written = fields.firstEightBytes(of: field)
            default: break
            }
        }
        guard written == stored.version else {
            throw WatchFault(text: "object \(stored.number) has the wrong value")
        }
        return stored
    }
}
