import Basics
import Host
import Settings
import Supervisor

extension HostSetup {
    /// Makes this server the only member of a store with the snapshot's contents. The store gets a
    /// new id, so surviving replicas of the old one cannot disturb it.
    mutating func restore(_ snapshot: String) throws -> ClusterLayout {
        for path in [directory.hostPath, NetworkSettings.path(in: directory)]
        where !Files.exists(path) {
            throw CommandError("--restore needs a server's saved keys, but \(path) is missing")
        }
        let credentials: HostCredentials = try ownCredentials()
        try check(hasReplica: true)
        var layout: ClusterLayout = layout(clusterID: .random(in: 1 ... .max))
        layout.isRestored = true
        let target: String = directory.replicaPath(1)
        try Files.ensureDirectory(target, mode: 0o700)
        try ReplicaSeed.lay(
            snapshot: snapshot, into: target, layout: layout, replica: layout.replicas[0])
        try directory.install(try credentials.files(for: host.identity, now: .now()))
        host.server = nil
        return layout
    }
}
