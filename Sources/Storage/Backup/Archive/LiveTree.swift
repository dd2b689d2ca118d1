import Basics
import CMartlet
import Glibc

/// Reads a tree file by file while others may write to it. All calls block.
public final class LiveTree {
    private let folder: String
    private let name: String
    private let walk: TreeWalk
    private var builder = EntryBuilder()
    /// What was read of the files whose ctime may miss a write, as any on tmpfs may.
    private var unsettled: [Inode: Hasher] = [:]

    /// After the last entry: that of `TreeSurvey`, for the tree as it was read.
    package var fingerprint: Int { walk.fingerprint }

    /// The tree is the entry `name` of the folder, and all paths begin with that name.
    public init(folder: String, name: String) throws {
        (self.folder, self.name) = (folder, name)
        walk = try TreeWalk(folder: folder, name: name)
    }

    public func next() throws -> ArchiveEntry? {
        while var step: TreeWalk.Step = try walk.next() {
            guard step.isFile else { return try builder.entry(step, file: nil) }
            guard let file: Descriptor = try walk.open(&step) else { continue }
            let isSettled = file.settle(step.status, now: .now())
            var entry = try builder.entry(step, file: file)
            guard !isSettled, entry.kind == .file else { return entry }
            let (content, inode) = (entry.content, Inode(step.status))
            unsettled[inode] = Hasher()
            entry.content = { [self] in
                guard let piece = try content() else { return nil }
                Self.add(piece, to: &unsettled[inode, default: Hasher()])
                return piece
            }
            return entry
        }
        return nil
    }

    /// After the last entry: false if the entries are the tree as it was at one instant.
    public func hasChanged() throws -> Bool {
        let again = try TreeWalk(folder: folder, name: name, readsAttributes: false)
        while var step = try again.next() {
            guard let read = unsettled[Inode(step.status)] else { continue }
            guard let file = try again.open(&step) else { return true }
            var (hasher, pieces) = (
                Hasher(), Pieces(try file.extents(within: Int64(step.status.st_size)))
            )
            while let piece = try pieces.read(from: file) { Self.add(piece, to: &hasher) }
            if hasher.finalize() != read.finalize() { return true }
        }
        return again.fingerprint != walk.fingerprint
    }

    /// Blocks of zeros do not count: reading a preallocated file turns its holes into such data.
    private static func add(_ piece: Bytes, to hasher: inout Hasher) {
        for start in stride(from: 0, to: piece.count, by: 4_096) {
            let block = piece[start...].prefix(4_096)
            if block.contains(where: { $0 != 0 }) { hasher.combine(BlockHash.digest(Bytes(block))) }
        }
    }
}
