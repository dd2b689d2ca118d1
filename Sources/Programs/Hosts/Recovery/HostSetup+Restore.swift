import Backup
import Basics
import Host
import Keyspace
import Supervisor

extension HostSetup {
    /// Clients that saw revisions after the snapshot must list again instead of missing changes.
    private static let revisionGap: Int64 = 1_000_000_000

    /// Makes this server the only member of a store with the snapshot's contents. The store gets a
    /// new id, so surviving replicas of the old one cannot disturb it.
    mutating func restore(_ snapshot: String) throws -> ClusterLayout {
        let target: String = directory.replicaPath(1)
        for path in [directory.layoutPath, target] where Files.exists(path) {
            throw CommandError(
                "--restore does not overwrite \(path); start without it, or use a directory that"
                    + " holds only the saved keys")
        }
        for path in [directory.hostPath, NetworkSettings.path(in: directory)]
        where !Files.exists(path) {
            throw CommandError("--restore needs a server's saved keys, but \(path) is missing")
        }
        let credentials: HostCredentials = try ownCredentials()
        try check(hasReplica: true)
        let scratch: String = directory.path + "/restoring"
        Files.remove(scratch)
        defer { Files.remove(scratch) }
        try Files.ensureDirectory(scratch, mode: 0o700)
        let isFolder: Bool = Files.isDirectory(snapshot)
        var restore = Restore(
            source: snapshot, archives: isFolder ? [snapshot] : [],
            goal: isFolder ? .everything : .snapshot)
        restore.bumpRevision = Self.revisionGap
        restore.marksCompacted = true
        let prepared: Restore.Prepared = try restore.prepare(scratch: scratch)
        let layout: ClusterLayout = layout(clusterID: .random(in: 1 ... .max))
        let staging: String = scratch + "/new-replica"
        try Files.ensureDirectory(staging, mode: 0o700)
        try ReplicaSeed.lay(
            snapshot: prepared.path, into: staging, layout: layout, replica: layout.replicas[0])
        try directory.install(try credentials.files(for: host.identity, now: .now()))
        try Files.rename(staging, to: target)
        host.server = nil
        for note in prepared.notes { say("note: \(note)") }
        say("restored \(snapshot) as revision \(prepared.header.revision)")
        return layout
    }
}
