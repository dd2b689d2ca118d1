import Basics
import Disks
import Glibc
import Host
import NIOCore
import NIOPosix
import NetworkBudget

/// The folder for request bodies, and what each namespace has in it.
final class UploadSpace: Sendable {
    fileprivate let folder: String
    fileprivate let grants: Locked<Grants> = Locked(Grants())

    init(folder: String) { self.folder = folder }
}

/// A file without a name, which holds a part of one request's body. All calls block.
final class UploadFile: Sendable {
    private let space: UploadSpace
    private let namespace: String
    private let descriptor: Int32
    /// For all bodies together: a tenth of what is free, because the store may use the same disk.
    private let supplyBytes: Int
    private let takenBytes: Locked<Int> = Locked(0)

    init(in space: UploadSpace, for namespace: String) throws(FileError) {
        try Files.makeDirectories(space.folder)
        let free: UInt64 = try DiskSpace(at: space.folder).freeBytes
        let path: String = "\(space.folder)/upload-\(UInt64.random(in: 0 ... .max))"
        let opened: Int32 = unsafe open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard opened >= 0 else { throw FileError(operation: "create", path: path, code: errno) }
        unsafe unlink(path)
        self.space = space
        self.namespace = namespace
        descriptor = opened
        supplyBytes = Int(clamping: free / 10)
    }

    /// Freeing a large file takes too long for an event loop.
    deinit {
        let bytes: Int = takenBytes.withLock { $0 }
        NIOThreadPool.singleton.submit { [descriptor, space, namespace] _ in
            close(descriptor)
            space.grants.withLock { $0.give(bytes, for: namespace) }
        }
    }

    /// What lies before `offset` stays readable if this fails.
    func write(_ bytes: ByteBuffer, at offset: Int) throws(FileError) {
        let count: Int = bytes.readableBytes
        guard space.grants.withLock({ $0.take(count, for: namespace, of: supplyBytes) }) else {
            throw FileError(operation: "write", path: space.folder, code: EDQUOT)
        }
        takenBytes.withLock { $0 += count }
        let written: Int = unsafe bytes.withUnsafeReadableBytes {
            unsafe pwrite(descriptor, $0.baseAddress, count, off_t(offset))
        }
        guard written == count else {
            throw FileError(
                operation: "write", path: space.folder, code: written < 0 ? errno : ENOSPC)
        }
    }

    /// Returns at least one byte.
    func read(upTo count: Int, at offset: Int) throws -> ByteBuffer {
        var bytes = ByteBuffer()
        try unsafe bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: count) {
            let got: Int = unsafe pread(descriptor, $0.baseAddress, count, off_t(offset))
            guard got > 0 else {
                throw FileError(operation: "read", path: space.folder, code: got < 0 ? errno : EIO)
            }
            return got
        }
        return bytes
    }
}
