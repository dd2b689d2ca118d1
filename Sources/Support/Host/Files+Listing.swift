import Glibc

/// Listings. One that fails, even halfway, is an error and never a shorter list.
extension Files {
    /// Names in the directory, sorted, without `.` and `..`. Bytes that are not UTF-8 become
    /// U+FFFD, so a walk over other people's files uses `rawEntries`.
    public static func entries(_ path: String) throws(FileError) -> [String] {
        try rawEntries(Array(path.utf8CString), from: AT_FDCWD, shownAs: path).map { name in
            String(decoding: name.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        }.sorted()
    }

    /// As `entries`; empty only if the directory is empty or does not exist.
    public static func entriesIfPresent(_ path: String) throws(FileError) -> [String] {
        do { return try entries(path) } catch {
            guard error.code == ENOENT else { throw error }
            return []
        }
    }

    /// Those of `entriesIfPresent` that are directories or links to them.
    public static func directories(in path: String) throws(FileError) -> [String] {
        var names: [String] = []
        for name in try entriesIfPresent(path) {
            var status = stat()
            if unsafe stat(path + "/" + name, &status) == 0 {
                if status.st_mode & S_IFMT == S_IFDIR { names.append(name) }
            } else if case let code = errno, code != ENOENT {
                throw FileError(operation: "stat", path: path + "/" + name, code: code)
            }
        }
        return names
    }

    /// The names in the directory `name` of the open directory `parent`, in no order and as the
    /// kernel has them. Each ends in NUL, as `name` does. `path` is for the error.
    package static func rawEntries(_ name: [CChar], from parent: Int32, shownAs path: String)
        throws(FileError) -> [[CChar]]
    {
        let descriptor: Int32 = unsafe openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
        guard let directory = unsafe fdopendir(descriptor) else {
            let code: Int32 = errno
            close(descriptor)
            throw FileError(operation: "open", path: path, code: code)
        }
        defer { unsafe closedir(directory) }
        let dot = CChar(UInt8(ascii: "."))
        var names: [[CChar]] = []
        // Only errno tells a failure from the end.
        errno = 0
        while let entry = unsafe readdir(directory) {
            defer { errno = 0 }
            let name: [CChar] = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                unsafe $0.withMemoryRebound(to: CChar.self, capacity: 256) {
                    unsafe Array(UnsafeBufferPointer(start: $0, count: strlen($0) + 1))
                }
            }
            if name != [dot, 0], name != [dot, dot, 0] { names.append(name) }
        }
        guard errno == 0 else { throw FileError(operation: "list", path: path, code: errno) }
        return names
    }
}
