import Glibc

extension Files {
    /// Removes the file, or the directory with everything in it, at any depth. It follows no
    /// symbolic link and enters no mount point, also if the tree changes meanwhile. What cannot be
    /// removed is left, and the rest still goes.
    public static func remove(_ path: String) {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else { return }
        guard status.st_mode & S_IFMT == S_IFDIR else {
            unsafe unlink(path)
            return
        }
        // EBUSY marks a mount point, whose contents belong to another file system.
        if unsafe rmdir(path) == 0 || errno == EBUSY { return }
        empty(Array(path.utf8CString))
        unsafe rmdir(path)
    }

    /// Removes everything in the directory as `remove` does. The directory itself may be a mount
    /// point or a link.
    public static func removeContents(of path: String) { empty(Array((path + "/.").utf8CString)) }

    /// A directory that is being emptied. Names are bytes, because they need not be UTF-8.
    private struct Level {
        let name: [CChar]
        let identity: [UInt64]
        var remaining: [[CChar]]
    }

    /// Holds one descriptor and returns through `..`, so neither the limit on descriptors nor that
    /// on the length of a path bounds the depth.
    private static func empty(_ path: [CChar]) {
        guard var (current, top) = enter(path, from: AT_FDCWD) else { return }
        defer { close(current) }
        var above: [Level] = []
        while true {
            if let name = top.remaining.popLast() {
                guard unsafe unlinkat(current, name, 0) != 0, errno == EISDIR,
                    unsafe unlinkat(current, name, AT_REMOVEDIR) != 0,
                    errno == ENOTEMPTY || errno == EEXIST,
                    let (child, level) = enter(name, from: current)
                else { continue }
                close(current)
                above.append(top)
                (current, top) = (child, level)
            } else {
                guard let level = above.popLast() else { return }
                let parent: Int32 = unsafe openat(current, "..", directoryFlags)
                guard parent >= 0 else { return }
                close(current)
                current = parent
                // Somebody may have moved the directory out of the tree.
                guard identity(of: parent) == level.identity else { return }
                unsafe unlinkat(parent, top.name, AT_REMOVEDIR)
                top = level
            }
        }
    }

    private static let directoryFlags: Int32 = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC

    private static func identity(of descriptor: Int32) -> [UInt64] {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return [] }
        return [UInt64(status.st_dev), UInt64(status.st_ino)]
    }

    private static func enter(_ name: [CChar], from parent: Int32) -> (Int32, Level)? {
        // Only root can empty a directory without write permission.
        if geteuid() != 0 { unsafe fchmodat(parent, name, 0o700, AT_SYMLINK_NOFOLLOW) }
        let descriptor: Int32 = unsafe openat(parent, name, directoryFlags)
        guard descriptor >= 0 else { return nil }
        let names: [[CChar]]? = try? rawEntries(
            Array(".".utf8CString), from: descriptor, shownAs: "")
        return (
            descriptor,
            Level(name: name, identity: identity(of: descriptor), remaining: names ?? [])
        )
    }
}
