import Basics
import CMartlet
import Dispatch
import Glibc

/// A mirror of a tree on the same disk. It catches up quickly, so that the tree's writers need to
/// pause only for the last `refresh`. Files are reflinks where the file system has them. All calls
/// block.
package final class LocalMirror {
    /// Is called often, and told how many bytes and files are about to be added. An error ends the
    /// work.
    package typealias Progress = (_ bytes: Int, _ files: Int) throws -> Void

    /// So many blocks are compared by one thread at a time.
    private static let shareBlocks: Int = 64

    private let folder: String
    private let name: String
    private let scratch: String
    private let receiver: MirrorReceiver
    private let progress: Progress
    private var ledger: MirrorLedger?
    private var pass: Int = 0
    private var isLast: Bool = false
    private var hasReflinks: Bool = true
    private var tree: [ArchiveEntry] = []
    private var fingerprint: Int?

    /// - Parameter scratch: an empty folder, which the caller removes afterwards.
    package init(folder: String, name: String, scratch: String, progress: @escaping Progress) throws
    {
        (self.folder, self.name, self.scratch, self.progress) = (folder, name, scratch, progress)
        receiver = try MirrorReceiver(pool: scratch, digest: nil)
    }

    /// Copies what has changed. No refresh may follow the last one, or one that has failed.
    package func refresh(isLast: Bool) throws {
        let (earlier, next) = (ledger, try MirrorLedger(in: scratch))
        (ledger, pass, self.isLast) = (next, pass + 1, isLast)
        let sender = MirrorSender(pass: pass, isLast: isLast, digest: BlockHash.digest) {
            try earlier?.next()
        } emit: { _, notes, _ in
            if !notes.isEmpty { try next.append(notes) }
        }
        sender.local = self
        fingerprint = try sender.walk(folder: folder, name: name) { .now() }
    }

    /// Directly after the last refresh: false if the copy is the tree as it was at one instant.
    package func hasChanged() throws -> Bool {
        try TreeWalk.fingerprint(folder: folder, name: name) { try progress(0, 0) } != fingerprint
    }

    /// The entries as of the last refresh. All paths begin with the tree's name.
    package func entries() -> ArchiveEntry.Source {
        var rest = tree[...]
        return { [receiver] in
            guard var entry = rest.popFirst() else { return nil }
            guard entry.kind == .file else { return entry }
            let file = try Descriptor(
                exchange(&entry.target, with: []), in: receiver.pool, flags: O_RDONLY)
            entry.size = Int64(try file.status().st_size)
            entry.extents = try file.extents(within: entry.size)
            var pieces = Pieces(entry.extents)
            entry.content = { try pieces.read(from: file) }
            return entry
        }
    }

    func apply(_ change: MirrorRecord?) throws {
        guard let change else { return }
        try progress(0, 0)
        // Freeing a large file would lengthen the pause.
        if isLast, case .drop = change { return }
        guard var entry = try receiver.apply(change) else { return }
        (entry.content, entry.extents) = ({ nil }, [])
        tree.append(entry)
    }

    /// Makes a new file in the pool a reflink. False if the content has to be copied.
    func clone(_ file: Descriptor, as copy: Bytes) throws -> Bool {
        try progress(0, 1)
        guard hasReflinks else { return false }
        let target = try Descriptor(copy, in: receiver.pool, flags: O_RDWR | O_CREAT)
        defer { withExtendedLifetime(target) {} }
        if martlet_clone_file(file.number, target.number) { return true }
        hasReflinks = errno != EOPNOTSUPP
        try target.resize(to: 0)
        return false
    }

    /// Takes room for the new blocks, and finds on all cores which of the others are unchanged.
    func prepare(_ blocks: [MirrorSender.Block], of file: Descriptor) throws -> [Bool]? {
        try progress(blocks.reduce(0) { $0 + ($1.had == nil ? $1.count : 0) }, 0)
        guard blocks.count > Self.shareBlocks else { return nil }
        let same = Locked([Bool](repeating: false, count: blocks.count))
        DispatchQueue.concurrentPerform(iterations: (blocks.count - 1) / Self.shareBlocks + 1) {
            number in
            let share = blocks[(number * Self.shareBlocks)...].prefix(Self.shareBlocks)
            var data: Bytes = []
            let found: [Bool] = share.map { block in
                guard let had = block.had else { return false }
                if data.count != block.count { data = Bytes(zeros: block.count) }
                // The sender reads such a block again, and reports the error.
                guard (try? file.read(block.count, at: block.offset, into: &data)) != nil else {
                    return false
                }
                return BlockHash.digest(data) == had
            }
            same.withLock { $0.replaceSubrange(share.indices, with: found) }
        }
        return same.withLock { $0 }
    }
}
