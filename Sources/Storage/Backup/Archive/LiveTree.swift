import CMartlet

/// Reads a tree file by file while others may write to it. All calls block.
public final class LiveTree {
    private let folder: String
    private let name: String
    private let walk: TreeWalk
    private var builder = EntryBuilder()

    /// The tree is the entry `name` of the folder, and all paths begin with that name.
    public init(folder: String, name: String) throws {
        (self.folder, self.name) = (folder, name)
        walk = try TreeWalk(folder: folder, name: name)
    }

    public func next() throws -> ArchiveEntry? {
        while var step: TreeWalk.Step = try walk.next() {
            guard step.isFile else { return try builder.entry(step, file: nil) }
            guard let file: Descriptor = try walk.open(&step) else { continue }
            _ = martlet_expose_mapped_writes(file.number)
            return try builder.entry(step, file: file)
        }
        return nil
    }

    /// After the last entry: false if the entries are the tree as it was at one instant.
    public func hasChanged() throws -> Bool {
        try TreeWalk.fingerprint(folder: folder, name: name) {} != walk.fingerprint
    }
}
