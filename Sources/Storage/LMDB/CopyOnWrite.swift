import Glibc

/// Asks Btrfs to overwrite files in place, as `chattr +C` does.
///
/// Otherwise each change of a page needs a new block. On a full disk a commit could then not reuse
/// its free pages, and a store to LMDB's mapped table of readers, which even a read makes, would
/// raise SIGBUS. File systems without the attribute refuse or ignore it.
package enum CopyOnWrite {
    /// `FS_IOC_GETFLAGS`, `FS_IOC_SETFLAGS` and `FS_NOCOW_FL`.
    private static let getFlags: UInt = 0x8008_6601
    private static let setFlags: UInt = 0x4008_6602
    private static let inPlaceFlag: Int32 = 0x80_0000

    /// Applies to the files that are created in the directory from now on. Returns whether the
    /// directory has the attribute.
    @discardableResult
    package static func disable(in directory: String) -> Bool {
        withFile(directory, O_RDONLY | O_DIRECTORY, disable(for:)) ?? false
    }

    /// Call it before LMDB opens the directory. Only an empty file can get the attribute.
    static func disable(forEnvironment directory: String) {
        guard disable(in: directory) else { return }
        _ = withFile(directory + "/lock.mdb", O_RDWR) { file in
            // Each user holds a lock on the first byte, and the first user fills the file anew.
            disable(for: file)
                || lockf(file, F_TLOCK, 1) == 0 && ftruncate(file, 0) == 0 && disable(for: file)
        }
    }

    private static func disable(for file: Int32) -> Bool {
        var flags: Int32 = 0
        guard unsafe ioctl(file, getFlags, &flags) == 0 else { return false }
        if flags & inPlaceFlag != 0 { return true }
        flags |= inPlaceFlag
        guard unsafe ioctl(file, setFlags, &flags) == 0, unsafe ioctl(file, getFlags, &flags) == 0
        else { return false }
        return flags & inPlaceFlag != 0
    }
}

/// Runs `body` with the file open. Nil if it cannot be opened.
func withFile<Value>(_ path: String, _ mode: Int32, _ body: (Int32) -> Value) -> Value? {
    let file: Int32 = unsafe open(path, mode | O_CLOEXEC)
    guard file >= 0 else { return nil }
    defer { close(file) }
    return body(file)
}
