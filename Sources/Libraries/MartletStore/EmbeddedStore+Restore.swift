import Basics
import Host
import Keyspace
import Replica
import ReplicaCore

extension EmbeddedStore {
    /// The bits of a cluster id that come from the first list of peers. In a restored store, the
    /// others come from the snapshot, so that its replicas agree on a new id without meeting.
    static let peersMask: UInt64 = (1 << 33) - 1
    private static let revisionBump: Int64 = 1_000_000_000

    /// Fills a new directory from a snapshot. With replication, do so on every replica, with the
    /// same file.
    ///
    /// The result is a new store, which refuses the replicas of the old one. Its revision is a
    /// billion above the saved one and it has no history, so an earlier watch throws `compacted`.
    public static func restore(
        snapshot: String, to directory: String, replication: Replication? = nil
    ) async throws(EmbeddedStoreError) {
        let settings: ReplicaSettings = try (replication ?? .alone).configuration(directory)
            .settings
        try await blocking {
            guard try ReplicaDirectory(directory).readIdentity() == nil else {
                throw EmbeddedStoreError(.invalidArgument, "\(directory) already holds a store")
            }
            let hash: UInt64 = try SnapshotFile.status(snapshot).hash | 1 << 63
            let clusterID: UInt64 = hash & ~peersMask | settings.clusterID
            let scratch: String = directory + "/restoring"
            Files.remove(scratch)
            defer { Files.remove(scratch) }
            try Files.makeDirectories(scratch)
            try ReplicaOpening.seed(
                directory: directory, snapshot: try bump(snapshot, in: scratch),
                clusterID: clusterID, name: settings.name, members: settings.members)
        }
    }

    /// Returns the path of a snapshot with the same keys at a raised revision.
    private static func bump(_ snapshot: String, in scratch: String) throws -> String {
        let (folder, path): (String, String) = (scratch + "/keyspace", scratch + "/snapshot")
        let header: SnapshotHeader = try SnapshotFile.restore(snapshot, into: folder)
        defer { Files.remove(folder) }
        let keyspace = try Keyspace.open(directory: folder)
        defer { keyspace.stop() }
        try keyspace.bumpRevision(by: revisionBump, markCompacted: true)
        try SnapshotFile.save(keyspace.snapshot(clusterID: header.clusterID), to: path)
        return path
    }

    /// Throws if so many peers belong to another store that the rest are no majority.
    static func requireNoForeignMajority(_ replica: Replica) throws(EmbeddedStoreError) {
        let status: ReplicaStatus = replica.status
        let voters: Int = status.members.count - status.learners.count
        let foreign: [String] = replica.foreignPeers.filter { !status.learners.contains($0.id) }
            .map(\.name)
        guard !foreign.isEmpty, voters - foreign.count <= voters / 2 else { return }
        throw EmbeddedStoreError(
            .failed,
            "this replica's directory belongs to another store than those of"
                + " \(foreign.joined(separator: ", ")), as happens when only some replicas are"
                + " restored; restore the same snapshot into a new directory on every replica")
    }
}
