import Basics
import Glibc
import Host

/// Names of the files in a folder.
enum FolderContent {
    /// Sorted by byte; none if there is no such folder.
    static func names(_ path: String) throws(BackupError) -> [String] {
        let names: [String]
        do { names = try Files.entriesIfPresent(path) } catch {
            throw BackupError("cannot list \(path): \(errnoText(error.code))")
        }
        return names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    static func isFolder(_ path: String) -> Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    static func exists(_ path: String) -> Bool {
        unsafe access(path, F_OK) == 0
    }

    /// Whether nobody has written to a file for an hour.
    static func isIdle(_ path: String) -> Bool {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return false }
        return Int64(status.st_mtim.tv_sec) + 3600 < WallTime.now().microseconds / 1_000_000
    }

    static func remove(_ path: String) throws(BackupError) {
        guard unsafe unlink(path) == 0 || errno == ENOENT else {
            throw BackupError("cannot remove \(path): \(unsafe String(cString: strerror(errno)))")
        }
    }

    static func move(_ path: String, to target: String) throws(BackupError) {
        guard unsafe rename(path, target) == 0 else {
            throw BackupError("cannot move \(path): \(unsafe String(cString: strerror(errno)))")
        }
    }

    static func make(_ path: String) throws(BackupError) {
        guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else {
            throw BackupError("cannot make \(path): \(unsafe String(cString: strerror(errno)))")
        }
    }
}
