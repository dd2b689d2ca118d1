import Basics
import Glibc

/// The few calls of the operating system that the keyspace makes beside LMDB's.
enum Files {
    /// Nil when there is no such file. For small ones.
    static func read(_ path: String) throws(KeyspaceError) -> Bytes? {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        if file < 0 {
            if errno == ENOENT { return nil }
            throw failure("open", path)
        }
        defer { close(file) }
        var bytes = Bytes()
        var buffer = Bytes(repeating: 0, count: 1 << 12)
        while true {
            let count = unsafe Glibc.read(file, &buffer, buffer.count)
            if count < 0 { throw failure("read", path) }
            if count == 0 { return bytes }
            bytes += buffer[..<count]
        }
    }

    /// Writes a file whole or not at all: temporary file, sync, rename, sync of the directory.
    static func replace(_ path: String, _ bytes: Bytes) throws(KeyspaceError) {
        let temporary = path + ".new"
        let file = try OutputFile(creating: temporary)
        try file.write(bytes)
        try file.sync()
        try rename(temporary, to: path)
    }

    /// Writes a file whole or not at all. Several may write the same one at once, in this process
    /// and in others: the last one stays, and each of them is whole.
    static func write(
        to path: String, _ body: (OutputFile) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        let file = try OutputFile(beside: path)
        do throws(KeyspaceError) {
            try body(file)
            try file.sync()
            try rename(file.path, to: path)
        } catch {
            unsafe unlink(file.path)
            throw error
        }
    }

    /// Moves a file into place, and syncs the directory.
    static func rename(_ from: String, to path: String) throws(KeyspaceError) {
        guard unsafe Glibc.rename(from, path) == 0 else { throw failure("rename to", path) }
        try syncDirectory(directory(of: path))
    }

    static func remove(_ path: String) throws(KeyspaceError) {
        guard unsafe unlink(path) == 0 || errno == ENOENT else { throw failure("remove", path) }
    }

    static func exists(_ path: String) -> Bool {
        unsafe access(path, F_OK) == 0
    }

    static func syncDirectory(_ path: String) throws(KeyspaceError) {
        let directory = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { throw failure("open", path) }
        defer { close(directory) }
        guard fsync(directory) == 0 else { throw syncFailure(path) }
    }

    /// Makes the directory if it is absent; whether it has no entries.
    static func makeEmptyDirectory(_ path: String) throws(KeyspaceError) {
        if unsafe mkdir(path, 0o700) == 0 { return }
        guard errno == EEXIST else { throw failure("make directory", path) }
        guard let stream = unsafe opendir(path) else { throw failure("open", path) }
        defer { unsafe closedir(stream) }
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                unsafe $0.withMemoryRebound(to: CChar.self, capacity: 256) {
                    unsafe String(cString: $0)
                }
            }
            if name != ".", name != ".." {
                throw KeyspaceError(.notEmpty, "\(path) is not empty: it holds \(name)")
            }
        }
    }

    static func directory(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    static func syncFailure(_ path: String) -> KeyspaceError {
        var error = failure("sync", path)
        if error.code == .inputOutput { error.code = .syncFailed }
        return error
    }

    static func failure(_ operation: String, _ path: String) -> KeyspaceError {
        let code = errno
        return KeyspaceError(
            code.meansNoRoom ? .noSpace : .inputOutput,
            "\(operation) \(path): \(unsafe String(cString: strerror(code)))")
    }
}

/// A file being written from its beginning; closed when it goes out of use.
final class OutputFile {
    private let descriptor: Int32
    let path: String

    init(creating path: String) throws(KeyspaceError) {
        self.path = path
        descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        if descriptor < 0 { throw Files.failure("create", path) }
    }

    /// Under a name that nobody else has: `TARGET.NUMBER.new`. What a killed process left keeps
    /// its number.
    init(beside target: String) throws(KeyspaceError) {
        var number = 0
        var path = ""
        var descriptor: Int32 = -1
        repeat {
            number += 1
            path = "\(target).\(number).new"
            descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        } while descriptor < 0 && errno == EEXIST
        self.path = path
        self.descriptor = descriptor
        if descriptor < 0 { throw Files.failure("create", path) }
    }

    deinit {
        close(descriptor)
    }

    func write(_ bytes: Bytes) throws(KeyspaceError) {
        var offset = 0
        while offset < bytes.count {
            let count = unsafe bytes.withUnsafeBytes { raw in
                unsafe Glibc.write(
                    descriptor, raw.baseAddress.map { unsafe $0 + offset },
                    bytes.count - offset)
            }
            if count < 0 {
                if errno == EINTR { continue }
                throw Files.failure("write", path)
            }
            offset += count
        }
    }

    /// An error if the file system would have less left than is for others.
    func expectRoom(for count: Int, leaving others: UInt64) throws(KeyspaceError) {
        var status = statvfs()
        guard unsafe fstatvfs(descriptor, &status) == 0 else { return }
        let free = UInt64(status.f_bavail) * UInt64(status.f_frsize)
        guard free >= UInt64(count), free - UInt64(count) >= others else {
            throw KeyspaceError(
                .noSpace,
                "write \(path): \(free >> 20) MiB are left on its file system, of which"
                    + " \(others >> 20) MiB are not for backups")
        }
    }

    func sync() throws(KeyspaceError) {
        guard fsync(descriptor) == 0 else { throw Files.syncFailure(path) }
    }
}
