import Basics
import Disks
import Glibc
import Host
import ResticRepair

/// The files of a repository in a folder.
struct FolderStorage: RepositoryStorage {
    let restic: Restic
    /// The data directory, whose reserve applies if it shares the disk.
    let host: String

    private var root: String { restic.location }

    func ids(in folder: RepositoryFile.Folder) throws -> Set<String> {
        let path: String = "\(root)/\(folder.rawValue)"
        let names: [String] =
            folder == .data
            ? try Files.directories(in: path).filter { $0.count == 2 }.flatMap { start in
                try Files.entries("\(path)/\(start)").filter { $0.hasPrefix(start) }
            }
            : try Files.entriesIfPresent(path)
        return Set(names.filter(RepositoryFile.isID))
    }

    func sums(in folder: RepositoryFile.Folder) throws -> [String: String] {
        try ids(in: folder).reduce(into: [:]) { sums, id in
            sums[id] = RepositoryFile.id(of: try read(RepositoryFile(folder, id).path))
        }
    }

    /// Drops the file from the page cache first, so that a second reading asks the disk again.
    func read(_ path: String) throws -> Bytes {
        try restic.checkCancellation()
        let descriptor: Int32 = unsafe open("\(root)/\(path)", O_RDONLY | O_CLOEXEC)
        if descriptor >= 0 {
            posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
            close(descriptor)
        }
        return try Files.load("\(root)/\(path)")
    }

    func write(_ bytes: Bytes, to path: String) throws {
        let room = try DiskClaim(.backup, in: root, host: host)
        defer { room.release() }
        // A repair that has run out of room needs these two to put everything back.
        if !path.hasPrefix("locks/"), !path.hasPrefix("index/") {
            try room.take(UInt64(bytes.count))
        }
        // As in restic, a group that may read `config` shares the repository.
        var status = stat()
        let isShared = unsafe stat(root + "/config", &status) == 0 && status.st_mode & S_IRGRP != 0
        var folder: String = root
        for name in path.split(separator: "/").dropLast() {
            folder += "/\(name)"
            try Files.ensureDirectory(folder, mode: isShared ? 0o770 : 0o700)
            try Files.syncFolder(of: folder)
        }
        defer { Files.remove("\(root)/\(path).new") }
        try Files.save("\(root)/\(path)", bytes, mode: isShared ? 0o640 : 0o600)
    }

    func remove(_ path: String) throws {
        guard unsafe unlink("\(root)/\(path)") == 0 else {
            throw Files.failure("cannot remove", "\(root)/\(path)")
        }
        try Files.syncFolder(of: "\(root)/\(path)")
    }
}
