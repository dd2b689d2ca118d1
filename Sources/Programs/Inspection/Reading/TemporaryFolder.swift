import Backup
import Basics
import Disks
import EtcdAPI
import Glibc
import Host
import Keyspace

/// A folder for what has to be unpacked.
enum TemporaryFolder {
    /// It says nothing about what was to be unpacked.
    struct Unusable: Error, CustomStringConvertible {
        let folder: String
        let code: Int32

        var description: String {
            "cannot unpack in \(folder): \(errnoText(code)); set TMPDIR to another folder"
        }
    }

    private static let name = "martlet-dump-"

    /// Calls `body` with a new folder, and removes it with all that is in it. Files that are open
    /// can be read on. What a process leaves that is killed meanwhile goes with the next one.
    ///
    /// - Parameter others: where to make it if `base` is not writable, or is nearly full.
    static func use<Value>(orElse others: [String] = [], _ body: (String) throws -> Value) throws
        -> Value
    {
        let usable: String? = ([base] + others).first {
            unsafe access($0, W_OK) == 0 && (try? DiskSpace(at: $0))?.freeBytes ?? 0 >= 32 << 20
        }
        let folder = try make(in: usable ?? base)
        defer { Files.remove(folder) }
        do { return try body(folder) } catch {
            guard lacksRoom(error, in: folder) else { throw error }
            throw Unusable(folder: Files.folder(of: folder), code: ENOSPC)
        }
    }

    private static func lacksRoom(_ error: any Error, in folder: String) -> Bool {
        switch error {
        case let error as KeyspaceError: error.code == .noSpace
        case let error as FileError: error.code.meansNoRoom
        case let error as BackupError: error.isNoSpace
        case let error as EtcdDatabaseError: error.isNoSpace
        case is DumpError: false
        // Other writers, such as `cp`, give no cause, but what they have written is still there.
        default: (try? DiskSpace(at: folder))?.freeBytes ?? .max < 64 << 10
        }
    }

    /// Where temporary folders are made.
    static var base: String {
        let given: String = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? ""
        return given.isEmpty ? "/tmp" : given
    }

    /// A new folder, which the caller removes.
    static func make(in base: String) throws -> String {
        removeAbandoned(in: base)
        var template = Array((base + "/\(name)XXXXXX").utf8CString)
        let folder = try unsafe template.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress, unsafe mkdtemp(start) != nil else {
                throw Unusable(folder: base, code: errno)
            }
            return unsafe String(cString: start)
        }
        _ = lock(folder)
        return folder
    }

    /// Who makes a folder holds its lock until the process ends, from the first moment on nearly.
    private static func removeAbandoned(in base: String) {
        let now = time(nil)
        for folder in Source.files(in: base, suffix: "")
        where folder.dropFirst(base.utf8.count + 1).hasPrefix(name) {
            var status = stat()
            guard unsafe stat(folder, &status) == 0, status.st_mtim.tv_sec + 60 < now,
                let descriptor = lock(folder)
            else { continue }
            Files.remove(folder)
            close(descriptor)
        }
    }

    private static func lock(_ folder: String) -> Int32? {
        let descriptor = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
        close(descriptor)
        return nil
    }
}
