import Basics
import Host
import Keyspace
import Replica
import ReplicaCore

extension EmbeddedStore {
    /// The bits of a cluster id that come from the first list of peers. In a store that was
    /// restored without replication, the others are random.
    static let peersMask: UInt64 = (1 << 33) - 1
    private static let revisionBump: Int64 = 1_000_000_000

    /// Fills a new directory from a snapshot. With replication, do so on every replica, with the
    /// same file.
    ///
    /// The result is a new store, which refuses the replicas of the old one and those of an earlier
    /// restore. Its revision is a billion above the saved one and it has no history, so an earlier
    /// watch throws `compacted`.
    public static func restore(
        snapshot: String, to directory: String, replication: Replication? = nil
    ) async throws(EmbeddedStoreError) {
        let settings: ReplicaSettings = try (replication ?? .alone).configuration(directory)
            .settings
        try await blocking {
            guard try ReplicaDirectory(directory).readIdentity() == nil else {
                throw EmbeddedStoreError(.invalidArgument, "\(directory) already holds a store")
            }
            // Replicas recognize each other by the file, and agree on a random id when they open.
            let hasPeers: Bool = settings.members.count > 1
            let hash: UInt64 = try SnapshotFile.status(snapshot).hash
            let high: UInt64 = (hasPeers ? hash : .random(in: .min ... .max)) | 1 << 63
            let clusterID: UInt64 = high & ~peersMask | settings.clusterID
            let scratch: String = directory + "/restoring"
            Files.remove(scratch)
            defer { Files.remove(scratch) }
            try Files.makeDirectories(scratch)
            if hasPeers { try ReplicaDirectory(directory).store(RestoreAgreement.Record()) }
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

    /// Before the first start of a restored replica, waits for a majority of them.
    static func agreeOnIdentity(
        _ configuration: ReplicaConfiguration
    ) async throws(EmbeddedStoreError) {
        guard ReplicaDirectory(configuration.directory).awaitsAgreement else { return }
        let isCancelled: Locked<Bool> = Locked(false)
        let result: Result<Bool, any Error> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                _ = OSThread.start("restore") {
                    let result = Result {
                        try RestoreMeeting.hold(
                            configuration, isStopped: { isCancelled.withLock { $0 } },
                            outnumbered: { throw foreignDirectory(to: $0) })
                    }
                    continuation.resume(returning: result)
                }
            }
        } onCancel: {
            isCancelled.withLock { $0 = true }
        }
        guard try result.mapError({ EmbeddedStoreError($0) }).get() else {
            throw EmbeddedStoreError(CancellationError())
        }
    }

    /// Throws if so many peers belong to another store that the rest are no majority.
    static func requireNoForeignMajority(_ replica: Replica) throws(EmbeddedStoreError) {
        let status: ReplicaStatus = replica.status
        let voters: Int = status.members.count - status.learners.count
        let foreign: [String] = replica.foreignPeers.filter { !status.learners.contains($0.id) }
            .map(\.name)
        guard !foreign.isEmpty, voters - foreign.count <= voters / 2 else { return }
        throw foreignDirectory(to: foreign)
    }

    private static func foreignDirectory(to foreign: [String]) -> EmbeddedStoreError {
        EmbeddedStoreError(
            .failed,
            "this replica's directory belongs to another store than those of"
                + " \(foreign.joined(separator: ", ")), as happens when only some replicas are"
                + " restored; restore the same snapshot into a new directory on every replica")
    }
}
