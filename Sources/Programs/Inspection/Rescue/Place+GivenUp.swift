import Backup
import Basics
import Host
import Keyspace
import ReplicaCore

extension Place {
    /// For a replica that has set its keyspace aside and waits for a peer's: a directory of links
    /// that shows it as it was before. The log's old segments stay until that state has come.
    func beforeGivingUp(in folder: String) throws -> Place? {
        let own = ReplicaDirectory(Files.resolved(path) ?? path)
        let before = ReplicaDirectory(folder + "/before")
        guard kind == .replica, Files.exists(own.damagedKeyspace),
            (try? ReplicaLog.scan(own.log, .goOn))?.isGivenUp == true,
            (try? KeyspaceAudit.label(directory: own.keyspace))?.appliedIndex ?? 0 == 0
        else { return nil }
        try Files.makeDirectories(before.log)
        try Files.symbolicLink(before.keyspace, to: own.damagedKeyspace)
        try Files.symbolicLink(before.snapshots, to: own.snapshots)
        var names: [String] = try Files.entries(own.log).filter { $0.hasSuffix(".wal") }.sorted()
        for name in names {
            try Files.symbolicLink("\(before.log)/\(name)", to: "\(own.log)/\(name)")
        }
        // One of the newest segments says that those before it are void.
        while try ReplicaLog.scan(before.log, .goOn).isGivenUp, let last = names.popLast() {
            try FileSystem.remove("\(before.log)/\(last)")
        }
        return try Place(before.path)
    }
}
