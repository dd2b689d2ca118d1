import BackupFiles
import Glibc
import Host
import Supervisor

/// A private folder for a downloaded or decrypted backup, which one command holds at a time.
struct PartScratch: Sendable {
    let path: String
    private let lock: DirectoryLock

    /// Clears what a killed command has left there. A signal removes the folder, and ends the
    /// process.
    init(_ path: String, command: String) throws {
        try Files.ensureDirectory(path, mode: 0o700)
        var status = stat()
        guard unsafe lstat(path, &status) == 0, status.st_uid == geteuid(),
            status.st_mode & S_IFMT == S_IFDIR
        else { throw HostError("\(path) is in the way, and is not a folder of yours") }
        (self.path, lock) = (path, try DirectoryLock(path: path + "/lock", holder: command))
        for name in try Files.entries(path) where name != "lock" { Files.remove("\(path)/\(name)") }
        StopSignals.whenRaised {
            // Under another name, no half-removed tree can be moved to its target.
            let doomed: String = path + "/interrupted"
            try? Files.rename(path + "/" + Self.treeName, to: doomed)
            Files.remove(path)
            TransferEvent.interrupted.report()
            _exit(1)
        }
    }

    /// The entry in which a volume is unpacked.
    static let treeName: String = "tree"

    func remove() {
        Files.remove(path)
        lock.release()
    }
}
