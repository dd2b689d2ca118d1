public import Basics
import Glibc

/// What the kernel said when a file operation failed.
public struct FileError: Error, CustomStringConvertible {
    public var operation: String
    public var path: String
    public var code: Int32

    public init(operation: String, path: String, code: Int32) {
        self.operation = operation
        self.path = path
        self.code = code
    }

    public var description: String { "\(operation) \(path): \(errnoText(code))" }
}

public func errnoText(_ code: Int32) -> String {
    var buffer = [CChar](repeating: 0, count: 128)
    guard unsafe strerror_r(code, &buffer, buffer.count) == 0 else { return "error \(code)" }
    return String(
        decoding: buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
}

/// Blocking file operations; never call them on an event loop.
public enum Files {
    /// False only if the path leads nowhere for this user. After a fault such as EIO it is true, so
    /// that the caller goes on to read and fails there, instead of starting afresh.
    public static func exists(_ path: String) -> Bool {
        unsafe access(path, F_OK) == 0 || !leadsNowhere(errno)
    }

    private static func leadsNowhere(_ code: Int32) -> Bool {
        [ENOENT, ENOTDIR, ENAMETOOLONG, ELOOP, EACCES].contains(code)
    }

    public static func isDirectory(_ path: String) -> Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    /// Makes the directory and those above it.
    public static func makeDirectories(_ path: String, mode: UInt32 = 0o700) throws(FileError) {
        if isDirectory(path) { return }
        guard path.utf8.count < PATH_MAX else {
            throw FileError(operation: "mkdir", path: String(path.prefix(200)), code: ENAMETOOLONG)
        }
        if let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")), slash != path.startIndex {
            try makeDirectories(String(decoding: path.utf8[..<slash], as: UTF8.self), mode: mode)
        }
        try makeDirectory(path, mode: mode)
    }

    /// Makes one directory; one that exists is left as it is.
    public static func makeDirectory(_ path: String, mode: UInt32) throws(FileError) {
        guard unsafe mkdir(path, mode) == 0 || errno == EEXIST else {
            throw FileError(operation: "mkdir", path: path, code: errno)
        }
    }

    /// The directory that holds `path`.
    public static func folder(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    /// The device and inode that the path names now; nil if it names nothing.
    public static func identity(_ path: String) -> [UInt64]? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        return [UInt64(status.st_dev), UInt64(status.st_ino)]
    }

    /// Makes the renames and removals in a directory survive a power cut.
    public static func sync(directory path: String) throws(FileError) {
        let descriptor = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else {
            throw FileError(operation: "sync", path: path, code: errno)
        }
    }

    public static func read(_ path: String, bytesMax: Int = 16 << 20) throws(FileError) -> Bytes {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw FileError(operation: "open", path: path, code: errno)
        }
        defer { close(descriptor) }
        var bytes = Bytes()
        var chunk = Bytes(repeating: 0, count: 65_536)
        while bytes.count < bytesMax {
            let count = unsafe Glibc.read(descriptor, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw FileError(operation: "read", path: path, code: errno) }
            if count == 0 { break }
            bytes.append(contentsOf: chunk[..<count])
        }
        return bytes
    }

    /// With `syncs`, the content is on the disk when this returns.
    public static func write(
        _ bytes: Bytes, to path: String, mode: UInt32 = 0o600, syncs: Bool = false
    ) throws(FileError) {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard descriptor >= 0 else {
            throw FileError(operation: "open", path: path, code: errno)
        }
        defer { close(descriptor) }
        fchmod(descriptor, mode)
        var offset = 0
        while offset < bytes.count {
            let count = unsafe bytes.withUnsafeBytes { raw in
                unsafe Glibc.write(
                    descriptor, raw.baseAddress?.advanced(by: offset), bytes.count - offset)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw FileError(operation: "write", path: path, code: errno) }
            offset += count
        }
        if syncs, fsync(descriptor) != 0 {
            throw FileError(operation: "sync", path: path, code: errno)
        }
    }

    /// A reader sees the old content or the new one, never a part. With `syncs` that also holds
    /// after a power cut, and the new content is on the disk when this returns.
    public static func replace(
        _ path: String, with bytes: Bytes, mode: UInt32 = 0o600, syncs: Bool = false
    ) throws(FileError) {
        try write(bytes, to: path + ".new", mode: mode, syncs: syncs)
        try rename(path + ".new", to: path)
        if syncs { try sync(directory: folder(of: path)) }
    }

    public static func rename(_ path: String, to target: String) throws(FileError) {
        guard unsafe Glibc.rename(path, target) == 0 else {
            throw FileError(operation: "rename", path: path, code: errno)
        }
    }

    public static func symbolicLink(_ path: String, to target: String) throws(FileError) {
        guard unsafe symlink(target, path) == 0 else {
            throw FileError(operation: "symlink", path: path, code: errno)
        }
    }

    public static func linkTarget(_ path: String) -> String? {
        var buffer = Bytes(repeating: 0, count: 4096)
        let count = unsafe buffer.withUnsafeMutableBytes { raw in
            guard let base = raw.baseAddress else { return -1 }
            return unsafe readlink(path, base.assumingMemoryBound(to: CChar.self), raw.count)
        }
        return count < 0 ? nil : String(decoding: buffer[..<count], as: UTF8.self)
    }

    /// The path without symbolic links; nil if it does not exist.
    public static func resolved(_ path: String) -> String? {
        guard let text = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }

    /// As `resolved`, but nil only if `exists` would say no.
    public static func resolvedIfPresent(_ path: String) throws(FileError) -> String? {
        guard let text = unsafe realpath(path, nil) else {
            let code: Int32 = errno
            if leadsNowhere(code) { return nil }
            throw FileError(operation: "resolve", path: path, code: code)
        }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }

    /// Whether the path names something, which may be a dangling link. Only ENOENT means no.
    public static func isPresent(_ path: String) throws(FileError) -> Bool {
        var status = stat()
        if unsafe lstat(path, &status) == 0 { return true }
        guard errno == ENOENT else { throw FileError(operation: "stat", path: path, code: errno) }
        return false
    }

    /// The file's text; nil only if there is no such file.
    public static func readTextIfPresent(_ path: String) throws(FileError) -> String? {
        do { return String(decoding: try read(path), as: UTF8.self) } catch {
            guard error.code == ENOENT else { throw error }
            return nil
        }
    }

    public static func setMode(_ path: String, _ mode: UInt32) {
        unsafe chmod(path, mode)
    }

    public static func setGroup(_ path: String, _ group: UInt32) {
        unsafe lchown(path, uid_t.max, group)
    }
}
