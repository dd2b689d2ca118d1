public import Basics
import Glibc
import Host

/// The file operations that a replica needs. Their failures name the file.
public enum FileSystem {
    public static func failure(_ what: String, _ path: String) -> ReplicaFailure {
        failure(what, path, code: errno)
    }

    /// The failure for an error number; a full disk gives `noSpace`.
    public static func failure(_ what: String, _ path: String, code: Int32) -> ReplicaFailure {
        if code.meansNoRoom { return .noSpace(path) }
        let text = unsafe String(cString: strerror(code))
        return ReplicaFailure(nil, "\(what) \(path): \(text)")
    }

    /// A fault such as EIO does not count as absence.
    public static func exists(_ path: String) -> Bool { Files.exists(path) }

    public static func makeDirectory(_ path: String) throws(ReplicaFailure) {
        if unsafe mkdir(path, 0o700) == 0 || errno == EEXIST { return }
        throw failure("cannot make", path)
    }

    /// Sorted; none if the directory does not exist.
    public static func names(in path: String) throws(ReplicaFailure) -> [String] {
        let names: [String]
        do { names = try Files.entriesIfPresent(path) } catch {
            throw failure("cannot list", path, code: error.code)
        }
        return names.sorted { isOrderedBefore(Array($0.utf8), Array($1.utf8)) }
    }

    public static func remove(_ path: String) throws(ReplicaFailure) {
        if unsafe unlink(path) == 0 || errno == ENOENT { return }
        throw failure("cannot remove", path)
    }

    /// A directory of files, or nothing. Of a link, it removes only the link.
    public static func removeTree(_ path: String) throws(ReplicaFailure) {
        guard Files.linkTarget(path) == nil else { return try remove(path) }
        for name in try names(in: path) { try remove(path + "/" + name) }
        if unsafe rmdir(path) == 0 || errno == ENOENT { return }
        throw failure("cannot remove", path)
    }

    public static func rename(_ old: String, _ new: String) throws(ReplicaFailure) {
        guard unsafe Glibc.rename(old, new) == 0 else { throw failure("cannot rename", old) }
    }

    /// Whether two folders are on different mounts, so that no file can be renamed between them.
    /// The kernel checks that before it refuses the name `.`, so nothing is changed.
    static func isAcrossMounts(_ one: String, _ other: String) -> Bool {
        unsafe Glibc.rename(one + "/.", other + "/.") != 0 && errno == EXDEV
    }

    /// nil if there is no such file. For small files.
    public static func read(_ path: String) throws(ReplicaFailure) -> Bytes? {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return nil }
            throw failure("cannot open", path)
        }
        defer { close(descriptor) }
        var bytes = Bytes()
        var chunk = Bytes(repeating: 0, count: 4096)
        while true {
            let count = unsafe chunk.withUnsafeMutableBytes { raw in
                unsafe Glibc.read(descriptor, raw.baseAddress, raw.count)
            }
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw failure("cannot read", path) }
            if count == 0 { return bytes }
            bytes += chunk[..<count]
        }
    }

    /// Writes all of `bytes` to an open file.
    public static func write(_ bytes: Bytes, to descriptor: Int32, _ path: String)
        throws(ReplicaFailure)
    {
        var done = 0
        while done < bytes.count {
            let count = unsafe bytes.withUnsafeBytes { raw -> Int in
                guard let base = raw.baseAddress else { return 0 }
                return unsafe Glibc.write(descriptor, base + done, raw.count - done)
            }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw failure("cannot write", path) }
            done += count
        }
    }

    /// Puts a small file in place, synced, whole or not at all.
    public static func replace(_ path: String, _ bytes: Bytes) throws(ReplicaFailure) {
        let temporary = path + ".new"
        let descriptor = unsafe open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure("cannot make", temporary) }
        defer { close(descriptor) }
        try write(bytes, to: descriptor, temporary)
        try sync(descriptor, temporary)
        try rename(temporary, path)
    }

    /// Leaves a small file, synced or not, whole or not: what a disk that fails still takes.
    public static func leave(_ path: String, _ bytes: Bytes) {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        try? write(bytes, to: descriptor, path)
        _ = fsync(descriptor)
    }

    public static func sync(_ descriptor: Int32, _ path: String) throws(ReplicaFailure) {
        guard fsync(descriptor) == 0 else {
            let text = unsafe String(cString: strerror(errno))
            throw ReplicaFailure(.syncFailed, "sync failed: \(path): \(text)")
        }
    }

    public static func syncFile(_ path: String) throws(ReplicaFailure) {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure("cannot open", path) }
        defer { close(descriptor) }
        try sync(descriptor, path)
    }

    public static func syncDirectory(_ path: String) throws(ReplicaFailure) {
        try syncFile(path)
    }
}
