import Basics
import Glibc
import Host

/// A place in a tree of directories that never leaves the tree and follows no symbolic link.
///
/// It holds two descriptors and goes up through `..`, so neither the limit on descriptors nor that
/// on the length of a path bounds the depth.
struct FolderCursor {
    private let top: Descriptor
    private(set) var current: Descriptor
    /// The directories from below the top to the current one.
    private(set) var names: [Bytes] = []
    private var inodes: [Inode] = []

    init(_ top: Descriptor) { (self.top, current) = (top, top) }

    mutating func enter(_ name: Bytes) throws(FileError) {
        let child = try Descriptor(name, in: current, flags: Descriptor.directoryFlags)
        inodes.append(Inode(try child.status()))
        names.append(name)
        current = child
    }

    /// Goes up one level, or more if somebody has moved or removed the directories above.
    mutating func leave() throws(FileError) {
        names.removeLast()
        inodes.removeLast()
        if let parent = try? Descriptor(
            [0x2e, 0x2e], in: current, flags: Descriptor.directoryFlags),
            Inode(try parent.status()) == inodes.last
        {
            current = parent
            return
        }
        let way: [Bytes] = names
        self = FolderCursor(top)
        for name in way {
            do { try enter(name) } catch {
                guard error.isReplacement else { throw error }
                return
            }
        }
    }
}
