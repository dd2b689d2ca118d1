public import Basics

/// Stands for the value of a put, which is built from the value that the put replaces.
///
/// Only a put that is guarded by its key's mod revision can have one. If the guard holds, every
/// member has the same base, and otherwise nobody needs the value.
public struct ValueDelta: Sendable, Hashable {
    /// A delta is padded to this share of its value. Messages, rounds and transactions are cut by
    /// their entries' bytes, which therefore must bound the work of applying them.
    private static let expansionMax: Int = 32

    /// Of the put, among a transaction's operations for success or a commit's mutations.
    public let position: Int
    /// The length of the value, and its CRC32C.
    public let count: Int
    public let checksum: UInt32
    public let instructions: Bytes

    /// Nil unless the delta takes at most half of the value.
    init?(_ put: GuardedPut, from base: Bytes) {
        guard let found = ByteDelta.make(put.value, from: base, bytesMax: put.value.count / 2)
        else { return nil }
        (position, count, instructions) = (put.position, put.value.count, found)
        checksum = CRC32C.checksum(put.value)
    }

    var paddingBytes: Int { max(0, count / Self.expansionMax - instructions.count) }

    /// Nil if that is not the base from which it was made.
    public func applied(to base: Bytes) -> Bytes? {
        unsafe withRaw(base) { base -> Bytes? in
            unsafe try? withValue(base: [base]) { unsafe $0.bytes }
        }
    }

    /// Calls `body` with the value. Returns nil instead if the entry's value is not the base.
    func withValue<Value>(
        from entry: IndexEntry, in view: StateView,
        _ body: (ValuePieces) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        if let parts = unsafe view.lastingParts(of: entry) {
            return unsafe try withValue(base: parts, body)
        }
        return unsafe try withRaw(view.value(of: entry)) { base throws(KeyspaceError) -> Value? in
            unsafe try withValue(base: [base], body)
        }
    }

    private func withValue<Value>(
        base: [UnsafeRawBufferPointer], _ body: (ValuePieces) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value? {
        unsafe try ValuePieces.with(instructions, base: base, count: count) {
            value throws(KeyspaceError) -> Value? in
            guard unsafe value.checksum == checksum else { return nil }
            return unsafe try body(value)
        }
    }

    init(reading reader: inout ByteReader) throws(DecodingFailure) {
        position = Int(clamping: try reader.readVarint("position of a delta"))
        count = Int(clamping: try reader.readVarint("length of a value"))
        guard count <= Limits.entryBytesMax else {
            throw reader.failure("length of a value", "\(count) is too much")
        }
        checksum = try reader.readLittleEndian("checksum of a value")
        instructions = try reader.readCounted("delta")
        try reader.skip("padding of a delta", count: paddingBytes)
    }

    func write(to writer: inout ByteWriter) {
        writer.writeVarint(UInt64(position))
        writer.writeVarint(UInt64(count))
        writer.writeLittleEndian(checksum)
        writer.writeCounted(instructions)
        writer.write(Bytes(repeating: 0, count: paddingBytes))
    }
}

/// What a delta was made from. The member that made it need not build its value again.
public struct DeltaSource: Sendable {
    /// As in the delta.
    let position: Int
    /// Identifies the base, even if another member's snapshot has replaced the keyspace since.
    let baseHash: UInt64
    let base: Bytes
    let value: Bytes
}

/// A put that takes effect only while its key has a certain mod revision.
public struct GuardedPut: Sendable {
    public let position: Int
    public let key: Bytes
    public let baseRevision: Int64
    public let value: Bytes
}

/// The revision that the last guard of each key names. One guard, which is usual, takes no hashing.
private struct GuardedRevisions {
    private var lastKey: Bytes = []
    private var lastRevision: Int64 = 0
    private var earlier: [Bytes: Int64] = [:]

    mutating func add(_ key: Bytes, _ revision: Int64) {
        if !lastKey.isEmpty { earlier[lastKey] = lastRevision }
        (lastKey, lastRevision) = (key, revision)
    }

    /// 0 for a key without a guard.
    subscript(key: Bytes) -> Int64 { key == lastKey ? lastRevision : earlier[key] ?? 0 }
}

extension Command {
    /// In the order of their positions.
    public var guardedPuts: [GuardedPut] {
        var bases = GuardedRevisions()
        var puts: [GuardedPut] = []
        func add(_ position: Int, _ key: Bytes, _ value: Bytes) {
            guard case let base = bases[key], base > 0 else { return }
            puts.append(GuardedPut(position: position, key: key, baseRevision: base, value: value))
        }
        switch unstamped {
        case .transaction(let request):
            for compare in request.compares
            where compare.relation == .equal && compare.range.end == .single {
                if case .modRevision(let base) = compare.target {
                    bases.add(compare.range.start, base)
                }
            }
            for case (let position, .put(let put)) in request.success.enumerated() {
                add(position, put.key, put.value)
            }
        case .commit(let request):
            for case .modRevision(let key, let base) in request.guards { bases.add(key, base) }
            for case (let position, .put(let key, let value, _)) in request.mutations.enumerated() {
                add(position, key, value)
            }
        default: break
        }
        return puts
    }

    /// Each delta with its put, whose value is empty. Decoding has checked that none lacks one.
    public var deltaPuts: [(delta: ValueDelta, put: GuardedPut)] {
        guard case .deltas(let deltas, let command) = self else { return [] }
        var puts: IndexingIterator<[GuardedPut]> = command.guardedPuts.makeIterator()
        return deltas.compactMap { delta in
            while let put: GuardedPut = puts.next() {
                if put.position == delta.position { return put.value.isEmpty ? (delta, put) : nil }
            }
            return nil
        }
    }

    /// The length of the values that its deltas stand for.
    public var omittedBytes: Int {
        guard case .deltas(let deltas, _) = self else { return 0 }
        return deltas.reduce(0) { $0 + $1.count }
    }

    /// The command without deltas, and with these values in the puts at their positions.
    public func replacing(_ values: [(position: Int, value: Bytes)]) -> Command {
        switch self {
        case .deltas(_, let command): return command.replacing(values)
        case .stamped(let stamp, let command): return .stamped(stamp, command.replacing(values))
        case .transaction(var request):
            for (position, value) in values {
                guard case .put(var put) = request.success[position] else { continue }
                put.value = value
                request.success[position] = .put(put)
            }
            return .transaction(request)
        case .commit(var request):
            for (position, value) in values {
                guard case .put(let key, _, let lease) = request.mutations[position] else {
                    continue
                }
                request.mutations[position] = .put(key: key, value: value, lease: lease)
            }
            return .commit(request)
        default: return self
        }
    }
}
