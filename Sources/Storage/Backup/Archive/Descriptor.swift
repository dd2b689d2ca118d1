import Basics
import CMartlet
import Glibc
import Host

/// An open file or directory. It is closed with the last reference.
final class Descriptor: Sendable {
    static let directoryFlags: Int32 = O_RDONLY | O_DIRECTORY | O_NOFOLLOW

    let number: Int32
    /// For messages.
    let name: Bytes

    /// Without a `parent`, the name is a path.
    init(_ name: Bytes, in parent: Descriptor?, flags: Int32) throws(FileError) {
        self.name = name
        number = unsafe openat(parent?.number ?? AT_FDCWD, name.cString, flags | O_CLOEXEC, 0o600)
        guard number >= 0 else { throw FileError("open", name) }
    }

    convenience init(folder: String) throws(FileError) {
        try self.init(Bytes(folder.utf8), in: nil, flags: O_RDONLY | O_DIRECTORY)
    }

    deinit { if number >= 0 { close(number) } }

    func status() throws(FileError) -> stat {
        var status = stat()
        guard unsafe fstat(number, &status) == 0 else { throw FileError("stat", name) }
        return status
    }

    /// Fills the first `count` bytes of the buffer, with zeros where the file has ended.
    func read(_ count: Int, at offset: Int64, into buffer: inout Bytes) throws(FileError) {
        var done: Int = 0
        while done < count {
            let got: Int = unsafe buffer.withUnsafeMutableBytes {
                unsafe pread(
                    number, $0.baseAddress?.advanced(by: done), count - done, Int(offset) + done)
            }
            guard got >= 0 || errno == EINTR else { throw FileError("read", name) }
            if got == 0 {
                return buffer.replaceSubrange(done..<count, with: Bytes(zeros: count - done))
            }
            done += max(0, got)
        }
    }

    func write(_ bytes: ArraySlice<UInt8>, at offset: Int64) throws(FileError) {
        var done: Int = 0
        while done < bytes.count {
            let put: Int = unsafe bytes.withUnsafeBytes {
                unsafe pwrite(
                    number, $0.baseAddress?.advanced(by: done), $0.count - done, Int(offset) + done)
            }
            guard put > 0 || errno == EINTR else { throw FileError("write", name) }
            done += max(0, put)
        }
    }

    /// Whether any write from now on is sure to change the ctime in `status`.
    func settle(_ status: stat, now: WallTime) -> Bool {
        Self.isOld(status, now: now) && martlet_expose_mapped_writes(number)
    }

    /// Timestamps are coarse, and a write sets them before it changes the content.
    static func isOld(_ status: stat, now: WallTime) -> Bool {
        status.st_ctim.tv_sec < now.seconds - 2
    }

    func resize(to size: Int64) throws(FileError) {
        guard ftruncate(number, Int(size)) == 0 else { throw FileError("resize", name) }
    }

    /// The parts of the first `size` bytes that are no holes. They begin at whole blocks.
    func extents(within size: Int64) throws(FileError) -> [Range<Int64>] {
        var found: [Range<Int64>] = []
        var offset: Int64 = 0
        while offset < size {
            let start: Int64 = martlet_seek_extent(number, offset, true)
            let end: Int64 = start < 0 ? start : martlet_seek_extent(number, start, false)
            guard end >= 0 || errno == ENXIO else { throw FileError("seek", name) }
            guard end >= 0, start < size else { break }
            // A file that is being written may end anywhere.
            let first: Int64 = start - start % 512
            let blocks: Int64 = max(1, (min(end, size) - first).saturatingAdd(511) / 512)
            offset = min(size, first.saturatingAdd(blocks * 512))
            found.append(first..<offset)
        }
        return found
    }

    /// The names in a directory, in descending order.
    func names() throws(FileError) -> [Bytes] {
        let copy: Int32 = fcntl(number, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0, let directory = unsafe fdopendir(copy) else {
            let error = FileError("list", name)
            if copy >= 0 { close(copy) }
            throw error
        }
        defer { unsafe closedir(directory) }
        var names: Set<Bytes> = []
        errno = 0
        while let entry = unsafe readdir(directory) {
            let name: Bytes = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                let start = unsafe UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self)
                return unsafe Bytes(UnsafeRawBufferPointer(start: start, count: strlen(start)))
            }
            if name != [0x2e], name != [0x2e, 0x2e] { names.insert(name) }
            errno = 0
        }
        guard errno == 0 || errno == ENOENT else { throw FileError("list", name) }
        return names.sorted { $1.lexicographicallyPrecedes($0) }
    }

    /// The extended attributes, which include ACLs.
    func attributes() throws(FileError) -> [ArchiveEntry.Attribute] {
        let needed: Int = flistxattr(number, nil, 0)
        if needed == 0 || needed < 0 && errno == ENOTSUP { return [] }
        var buffer = Bytes(zeros: 65_536)
        let count: Int = unsafe buffer.withUnsafeMutableBytes {
            unsafe flistxattr(number, $0.baseAddress?.assumingMemoryBound(to: CChar.self), $0.count)
        }
        guard count >= 0 else { throw FileError("list the attributes of", name) }
        var found: [ArchiveEntry.Attribute] = []
        for key in buffer[..<count].split(separator: 0).map({ Bytes($0) }) {
            let length: Int = unsafe fgetxattr(number, key.cString, &buffer, 65_536)
            if length < 0, errno == ENODATA { continue }
            guard length >= 0 else { throw FileError("read an attribute of", name) }
            found.append(ArchiveEntry.Attribute(name: key, value: Bytes(buffer[..<length])))
        }
        return found
    }
}

/// Tells one file from all others that exist at the same time.
struct Inode: Hashable {
    private let device: UInt
    private let number: UInt

    init(_ status: stat) { (device, number) = (status.st_dev, status.st_ino) }
}

extension Bytes {
    init(zeros count: Int) { self.init(repeating: 0, count: count) }

    var cString: [CChar] { map { CChar(truncatingIfNeeded: $0) } + [0] }
}

extension FileError {
    /// Of the call that has just failed.
    init(_ operation: String, _ name: Bytes) {
        let code: Int32 = errno
        self.init(operation: operation, path: Bytes(name.suffix(200)).readable, code: code)
    }

    /// Whether the name was gone, or had become something else.
    var isReplacement: Bool { [ENOENT, ENOTDIR, ELOOP, ENXIO].contains(code) }
}
