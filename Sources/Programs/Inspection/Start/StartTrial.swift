import Backup
import Host
import HostFiles
import Keyspace
import KeyspaceInspection
import Raft
import ReplicaCore
import WriteAheadLog

/// Finds out what a server's start would do with a replica, by running the start's own code on a
/// `ReplicaDouble`. The replica is not changed, and may be running.
struct StartTrial {
    private let directory: ReplicaDirectory
    private(set) var outcome = StartOutcome.untried
    /// Whether the cluster has other voters.
    private(set) var hasPeers: Bool = false
    /// The member's name, if `cluster.json` has it.
    private(set) var name: String?

    /// Throws if the trial itself fails, as for lack of room or permission.
    init(_ path: String) throws {
        directory = ReplicaDirectory(path)
        try runUntilSettled()
    }

    private mutating func runUntilSettled() throws {
        for _ in 1..<LiveLog.looksMax {
            let wasLive: Bool = isLive
            let result = Result { try run() }
            // The files of a running replica can disagree for a moment.
            guard outcome.kind != .opens, wasLive || isLive else { return try result.get() }
            LiveLog.pause()
        }
        try run()
    }

    private var isLive: Bool { (try? Place(directory.keyspace))?.isLive == true }

    /// The replicas that a local cluster starts, whether or not their directories exist.
    static func expectedReplicas(in folder: String) -> [String] {
        let data = DataDirectory(folder)
        guard let layout = try? data.load().layout, layout.isBootstrapped, layout.holdsAllReplicas,
            layout.externalStore == nil, !data.isJoinedHost
        else { return [] }
        return layout.activeReplicas.map { "\(folder)/replica-\($0.number)" }
    }

    private mutating func run() throws {
        let path: String = directory.path
        outcome = try TemporaryFolder.use(orElse: ["/var/tmp", "/dev/shm"]) { folder in
            let copy = ReplicaDirectory(folder + "/replica")
            try ReplicaDouble(original: directory, copy: copy).make()
            var settings: ReplicaSettings = try settings(for: copy)
            settings.makeLogFiles = { LinkedLogFiles(path: $0) }
            var outcome: StartOutcome = ReplicaOpening.trial(settings)
            if let failure = outcome.failure, failure.fatalExit == nil {
                guard failure.isNoSpace else {
                    throw DumpError(failure.description.replacing(copy.path, with: path))
                }
                throw DumpError(
                    "a rebuild does not fit into \(folder); set TMPDIR to another folder")
            }
            outcome.reasons = outcome.reasons.map { $0.replacing(copy.path, with: path) }
            return outcome
        }
    }

    /// As a server takes them from `cluster.json`. Without that file, the replica's own files say
    /// which cluster it belongs to.
    private mutating func settings(for copy: ReplicaDirectory) throws -> ReplicaSettings {
        let stored: ClusterMembers? = storedMembers(copy)
        var settings = ReplicaSettings(
            directory: copy.path, clusterID: 0, name: "", members: stored?.members ?? [], seed: 0)
        if let (layout, own) = try layout() {
            settings.clusterID = layout.clusterID
            settings.members = layout.members
            (settings.name, name) = (own.name, own.name)
            settings.isNewCluster = !layout.isBootstrapped
            settings.followsStoredAddresses = !layout.holdsAllReplicas
        } else {
            settings.clusterID =
                (try? copy.readIdentity())?.clusterID
                ?? (try? ReplicaLog.scan(copy.log, .goOn))?.clusterID ?? 0
            settings.followsStoredAddresses = Files.exists(copy.addresses)
        }
        hasPeers = stored?.membership.allVoters.count ?? settings.members.count > 1
        return settings
    }

    private func layout() throws -> (ClusterLayout, ClusterLayout.Replica)? {
        // The replica may be named as ".", or be a link to another disk.
        for case let path? in [DataDirectory(directory.path).path, Files.resolved(directory.path)] {
            let data = DataDirectory(Files.folder(of: path))
            guard path.hasPrefix(data.path + "/replica-"), data.hasLayout else { continue }
            let layout: ClusterLayout = try data.load().layout
            for own in layout.replicas where data.replicaPath(own.number) == path {
                return (layout, own)
            }
        }
        return nil
    }

    /// From the newest of the keyspace, the snapshots and the founders that can be read.
    private func storedMembers(_ copy: ReplicaDirectory) -> ClusterMembers? {
        var headers: [SnapshotHeader?] = Source.files(in: copy.snapshots, suffix: ".snapshot")
            .map { try? SnapshotFile.header($0) }
        if (try? KeyspaceAudit.run(directory: copy.keyspace)) != nil {
            headers.append(
                try? KeyspaceInspector(directory: copy.keyspace).snapshot(clusterID: 0).header)
        }
        return headers.compactMap { try? ClusterMembers(decoding: $0?.membership ?? []) }.last
            ?? (try? copy.readFounders())
    }
}
