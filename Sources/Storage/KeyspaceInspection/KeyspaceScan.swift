public import Basics
public import Keyspace
import LMDB

/// Checks a keyspace file page by page and record by record, without LMDB: a damaged file cannot
/// lead it astray. In use or not; nothing is changed.
///
/// It works in slices of 100 ms, each of one state of the file that a read transaction holds, so
/// that the writer can reuse pages in between. One thread at a time.
public final class KeyspaceScan {
    /// A place that is not as it was written.
    public struct Damage: Sendable {
        /// Byte of the file; nil where only the entry of a table is known.
        public var offset: UInt64?
        public var table: String
        public var reason: String
        /// What stood there, as far as the rest tells.
        public var held: String
    }

    /// A change of a key whose record is gone.
    public struct Lost: Sendable, Hashable {
        public var key: Bytes
        public var revision: Int64
        public var sub: UInt32
        public var isDelete: Bool
        /// It was the key's newest.
        public var isCurrent: Bool

        var position: RecordPosition { RecordPosition(revision: revision, sub: sub) }
    }

    public struct Findings: Sendable {
        public var state: Keyspace.State?
        public var damage: [Damage] = []
        public var lost: [Lost] = []
        public var records = 0
        public var historyEntries = 0
        public var keys = 0
        public var leases = 0
        public var isSound: Bool { damage.isEmpty && lost.isEmpty }
    }

    private static let sliceMilliseconds: UInt64 = 100
    private static let packedPerSlice: Int = 1024

    public let path: String
    let file: PageFile
    /// nil when LMDB does not open it: nobody writes it then.
    private let environment: Environment?

    public init(directory: String) throws(KeyspaceError) {
        path = directory + "/" + Keyspace.fileName
        file = try Self.open(path)
        environment = try? Self.hold(directory)
    }

    private static func hold(_ directory: String) throws -> Environment {
        try Keyspace.checkFileInUse(in: directory)
        return try Keyspace.openToRead(directory)
    }

    private static func open(_ path: String) throws(KeyspaceError) -> PageFile {
        do throws(LMDBError) { return try PageFile(path) } catch {
            throw KeyspaceError(.inputOutput, "\(path): \(error.message)")
        }
    }

    // MARK: One state of the file

    /// The tables of one state.
    struct Slice {
        var trees: [String: PageFile.Tree] = [:]
        /// Changes up to here may be gone; all where the state is damaged.
        var compactRevision = Int64.max
        var hasPacked: Bool = false
        var damage: [PageFile.Damage] = []
    }

    /// Calls `body` with a state that stays as it is meanwhile, and a function that says when it
    /// should be let go.
    func slice<Value>(_ body: (Slice, () -> Bool) -> Value) throws(KeyspaceError) -> Value {
        var read: ReadTransaction?
        if let environment {
            do { read = try ReplicaState.beginWholeRead(of: environment) } catch { read = nil }
        }
        let start = MonotonicTime.now()
        var count = 0
        var slice = Slice()
        let (metas, damage) = file.metas()
        slice.damage = damage
        guard let meta = metas.first else {
            throw KeyspaceError(
                .foreignFormat, "\(path) at byte 0: neither of its first pages is one of LMDB")
        }
        for table in file.tables(meta, { slice.damage.append($0) }) {
            slice.trees[table.name] = table.tree
        }
        if let tree = slice.trees["meta"],
            let value = file.find(Bytes(StoredState.name.utf8), in: tree),
            let stored = try? StoredState(decoding: value)
        {
            slice.compactRevision = stored.state.compactRevision
            slice.hasPacked = stored.hasPacked
        }
        let value = body(slice) {
            count += 1
            return count % 64 == 0
                && MonotonicTime.now().milliseconds(since: start) >= Self.sliceMilliseconds
        }
        // Up to here the pages were not reused.
        _ = consume read
        return value
    }

    /// Walks a whole table in slices. `records` includes the chunks of `packed`, unpacked.
    func walk(
        _ table: String, _ visit: (PageFile.Node, Slice) -> Void,
        damaged: (PageFile.Damage) -> Void
    ) throws(KeyspaceError) {
        var after: Bytes?
        var isFirst = true
        while true {
            let start = after
            let told = isFirst
            after = try slice { slice, isOver in
                func note(_ damage: PageFile.Damage) {
                    // Later slices come by the same damaged branches again.
                    if told || damage.from.map({ start.map(Array.init) ?? [] < $0 }) ?? false {
                        damaged(damage)
                    }
                }
                let nodes = table == "records" ? packedNodes(slice, after: start, note) : []
                // Beyond this key, `packed` has more than was read.
                let end: Bytes? = nodes.count == Self.packedPerSlice ? nodes.last?.key : nil
                var packed = nodes[...]
                var stopped: Bytes?
                if let tree = slice.trees[table] {
                    file.walk(tree, after: start) { node in
                        if let end, end < node.key { return false }
                        while let first = packed.first, first.key < node.key {
                            visit(packed.removeFirst(), slice)
                        }
                        visit(node, slice)
                        if !isOver() { return true }
                        stopped = node.key
                        return false
                    } damaged: {
                        note($0)
                    }
                }
                if let stopped { return stopped }
                for node in packed { visit(node, slice) }
                return end
            }
            isFirst = false
            if after == nil { return }
        }
    }

    /// The next entries of `packed`. A damaged one stays as it is, and so fails a chunk's checksum.
    private func packedNodes(
        _ slice: Slice, after: Bytes?, _ damaged: (PageFile.Damage) -> Void
    ) -> [PageFile.Node] {
        guard let tree = slice.trees[Tables.packedName] else { return [] }
        var nodes: [PageFile.Node] = []
        file.walk(tree, after: after) { node in
            var node = node
            node.value = PackedChunk.unpack(node.value, under: node.key) ?? node.value
            nodes.append(node)
            return nodes.count < Self.packedPerSlice
        } damaged: {
            damaged($0)
        }
        return nodes
    }

    /// A chunk of either table, as `walk` has it.
    func chunk(_ name: Bytes, _ slice: Slice) -> Bytes? {
        if let plain = slice.trees["records"].flatMap({ file.find(name, in: $0) }) { return plain }
        let packed = slice.trees[Tables.packedName].flatMap { file.find(name, in: $0) }
        return packed.map { PackedChunk.unpack($0, under: name) ?? $0 }
    }
}

private func < (left: Bytes, right: Bytes) -> Bool { isOrderedBefore(left, right) }
