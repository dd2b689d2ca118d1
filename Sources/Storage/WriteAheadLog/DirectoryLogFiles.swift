import Basics
import Glibc

/// The files of a directory on disk. The directory must exist; files are made with mode 0600.
public final class DirectoryLogFiles: LogFiles {
    private let path: String
    private let isReadOnly: Bool
    private let writesDirectly: Bool

    /// - Parameters:
    ///   - isReadOnly: for inspection of a log that another process may be writing.
    ///   - writesDirectly: false uses the page cache, as on a file system without direct writes.
    public init(path: String, isReadOnly: Bool = false, writesDirectly: Bool = true) {
        self.writesDirectly = writesDirectly
        self.path = path
        self.isReadOnly = isReadOnly
    }

    public func place(of name: String) -> String { path + "/" + name }

    public func names() throws(LogError) -> [String] {
        guard let directory = unsafe opendir(path) else {
            throw failure(path, "cannot list the directory", errno)
        }
        defer { unsafe closedir(directory) }
        var names: [String] = []
        // Only errno tells a failure from the end.
        errno = 0
        while let entry = unsafe readdir(directory) {
            defer { errno = 0 }
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                unsafe String(
                    cString: UnsafeRawPointer(pointer).assumingMemoryBound(to: CChar.self))
            }
            if name != "." && name != ".." { names.append(name) }
        }
        guard errno == 0 else { throw failure(path, "cannot list the directory", errno) }
        return names.sorted { isOrderedBefore(Array($0.utf8), Array($1.utf8)) }
    }

    public func create(_ name: String) throws(LogError) -> any LogFile {
        try opened(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, "cannot create the file")
    }

    public func open(_ name: String) throws(LogError) -> any LogFile {
        let file: DiskFile = try opened(
            name, (isReadOnly ? O_RDONLY : O_RDWR) | O_CLOEXEC, "cannot open the file")
        if !isReadOnly { file.awaitRingWrites() }
        return file
    }

    private func opened(_ name: String, _ flags: Int32, _ what: String) throws(LogError) -> DiskFile
    {
        let whole = place(of: name)
        let descriptor = unsafe Glibc.open(whole, flags, 0o600)
        guard descriptor >= 0 else { throw failure(whole, what, errno) }
        return DiskFile(descriptor: descriptor, path: whole, writesDirectly: writesDirectly)
    }

    public func remove(_ name: String) throws(LogError) {
        let whole = place(of: name)
        guard unsafe unlink(whole) == 0 else {
            throw failure(whole, "cannot remove the file", errno)
        }
    }

    public func rename(_ name: String, to newName: String) throws(LogError) {
        let whole = place(of: name)
        guard unsafe Glibc.rename(whole, place(of: newName)) == 0 else {
            throw failure(whole, "cannot rename the file", errno)
        }
    }

    public func syncDirectory() throws(LogError) {
        let descriptor = unsafe Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure(path, "cannot open the directory", errno) }
        defer { Glibc.close(descriptor) }
        guard fsync(descriptor) == 0 else {
            throw failure(path, "sync failed", errno, .syncFailed)
        }
    }
}

/// - Parameter kind: nil: a full disk, or one that refuses.
func failure(
    _ file: String, _ what: String, _ code: Int32, _ kind: LogError.Kind? = nil
) -> LogError {
    let text = unsafe String(cString: strerror(code))
    return LogError(
        kind ?? (code.meansNoRoom ? .full : .inputOutput), file: file, "\(what): \(text)")
}
