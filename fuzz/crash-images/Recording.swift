import Basics
import CRecorder

/// Walks the recorded operations and keeps the disk as of each. What was stored in maps between two
/// others is one operation: it has no order.
struct Recording {
    let root = DiskNode(isDirectory: true)
    /// Of the operations that were taken in.
    private(set) var position = 0
    /// Where each begins in the record, and where the last one ends.
    private var bounds: [Int] = []
    /// The newest note of the recorded program: writes acknowledged by now.
    private(set) var acknowledged = 0

    init() {
        var wasStore = false
        for index in 0..<Int(recorder_count()) {
            let isStore = unsafe recorder_operation_at(index).kind == RECORDER_STORE
            if !isStore || !wasStore { bounds.append(index) }
            wasStore = isStore
        }
        bounds.append(Int(recorder_count()))
    }

    var count: Int { bounds.count - 1 }

    /// Takes in the next operation.
    mutating func advance() {
        for index in bounds[position]..<bounds[position + 1] {
            unsafe take(recorder_operation_at(index))
        }
        position += 1
    }

    private mutating func take(_ operation: recorder_operation) {
        let path = unsafe String(cString: operation.path)
        switch unsafe operation.kind {
        case RECORDER_NOTE:
            acknowledged = max(acknowledged, Int(unsafe operation.offset))
        case RECORDER_CREATE: add(path, isDirectory: false)
        case RECORDER_MAKE_DIRECTORY: add(path, isDirectory: true)
        case RECORDER_WRITE, RECORDER_STORE:
            let bytes = unsafe UnsafeRawBufferPointer(
                start: operation.bytes, count: operation.length)
            unsafe node(path).write(bytes, at: Int(operation.offset))
        case RECORDER_RESIZE: node(path).resize(Int(unsafe operation.offset))
        case RECORDER_SYNC: node(path).sync()
        case RECORDER_SYNC_RANGE:
            let start = Int(unsafe operation.offset)
            node(path).sync(start..<start + (unsafe operation.length))
        // That is how a replica asks whether two folders are on one mount. It always fails.
        case RECORDER_RENAME where path.hasSuffix("/."): break
        case RECORDER_RENAME:
            let target = unsafe String(cString: operation.target)
            let (parent, name) = parent(path)
            let (other, newName) = self.parent(target)
            if parent === other {
                parent.rename(name, to: newName)
            } else {
                other.replace(newName, by: node(path))
                parent.remove(name)
            }
        case RECORDER_REMOVE:
            let (parent, name) = parent(path)
            parent.remove(name)
        default: preconditionFailure("unknown operation")
        }
    }

    private func add(_ path: String, isDirectory: Bool) {
        let (parent, name) = parent(path)
        parent.add(name, DiskNode(isDirectory: isDirectory))
    }

    private func node(_ path: String) -> DiskNode {
        var node = root
        for name in path.split(separator: "/") {
            guard let next = node.child(name) else { preconditionFailure("no \(path)") }
            node = next
        }
        return node
    }

    private func parent(_ path: String) -> (DiskNode, Substring) {
        let names = path.split(separator: "/")
        return (node(names.dropLast().joined(separator: "/")), names[names.count - 1])
    }

    /// Whether the keyspace's file has writes that are not synced.
    var isInCommit: Bool { root.child("keyspace")?.child("data.mdb")?.dirty.isEmpty == false }

    /// Sectors of the log and of small files whose fate is open. Those of a commit are too many to
    /// try them all, and the journal and the note of the applied entry are always open.
    func openSectors(_ node: DiskNode? = nil, name: String = "") -> Int {
        let node = node ?? root
        guard node.isDirectory else {
            return ["data.mdb", "applied"].contains(name) || name.hasSuffix(".journal")
                ? 0 : node.dirty.count
        }
        var all = Choice(random: SeededRandom(seed: 0))
        return node.survivors(&all).reduce(0) { $0 + openSectors($1.node, name: $1.name) }
    }
}
