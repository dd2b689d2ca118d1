import Basics
import Glibc

/// Directories for the keyspace files of a run.
public enum ScratchDirectory {
    /// A new directory in memory; empty text if there can be none.
    public static func make(name: String) -> String {
        let path = "/dev/shm/\(name)"
        remove(path)
        return unsafe mkdir(path, 0o700) == 0 ? path : ""
    }

    /// Removes what processes that were killed have left behind; names end with their ids.
    /// A process in another PID namespace looks dead too, so a directory must also be an hour old.
    public static func removeOrphans(prefix: String) {
        for name in names(in: "/dev/shm") where name.hasPrefix(prefix) {
            let id: Substring? = name.dropFirst(prefix.count).split(separator: "-").last
            guard let process = id.flatMap({ pid_t($0) }), kill(process, 0) != 0 else {
                continue
            }
            let path: String = "/dev/shm/" + name
            var status = stat()
            guard unsafe stat(path, &status) == 0,
                WallTime.now().microseconds / 1_000_000 - Int64(status.st_mtim.tv_sec) > 3_600
            else { continue }
            remove(path)
        }
    }

    private static func names(in path: String) -> [String] {
        guard let directory = unsafe opendir(path) else { return [] }
        defer { unsafe closedir(directory) }
        var names: [String] = []
        while let entry = unsafe readdir(directory) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                unsafe String(
                    cString: UnsafeRawPointer(pointer).assumingMemoryBound(to: CChar.self))
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names
    }

    /// Removes a directory with all that is in it.
    public static func remove(_ path: String) {
        for name in names(in: path) { remove(path + "/" + name) }
        if unsafe rmdir(path) != 0 { unsafe unlink(path) }
    }
}
