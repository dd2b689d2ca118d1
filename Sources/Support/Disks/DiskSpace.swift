import Basics
import Glibc
public import Host

/// The size of a file system, and what an unprivileged process can still write to it.
public struct DiskSpace: Sendable, Hashable {
    public var freeBytes: UInt64
    /// 0 if the file system does not tell.
    public var totalBytes: UInt64
    public var freeFiles: UInt64
    /// 0 if the file system has no fixed number of inodes.
    public var totalFiles: UInt64

    public init(
        freeBytes: UInt64, totalBytes: UInt64, freeFiles: UInt64 = 0, totalFiles: UInt64 = 0
    ) {
        self.freeBytes = freeBytes
        self.totalBytes = totalBytes
        self.freeFiles = freeFiles
        self.totalFiles = totalFiles
    }

    /// Measures the file system that holds `path`. Blocking.
    public init(at path: String) throws(FileError) {
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0 else {
            throw FileError(operation: "statvfs", path: path, code: errno)
        }
        let block = UInt64(status.f_frsize)
        self.init(
            freeBytes: block.saturatingMultiply(UInt64(status.f_bavail)),
            totalBytes: block.saturatingMultiply(UInt64(status.f_blocks)),
            freeFiles: UInt64(status.f_ffree), totalFiles: UInt64(status.f_files))
    }
}
