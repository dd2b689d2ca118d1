import ArgumentParser
import Backup
import Basics
import Catalogue
import EtcdAPI
import EtcdMember
import Glibc
import Host
import HostFiles
import Inspection
import Keyspace
import ReplicaCore
import Restoring
import Supervisor

struct StoreSnapshotRestore: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Create a cluster from a snapshot.",
        discussion: """
            The data directory must be absent or empty. The cluster gets a new id; start it with \
            `martlet up --data-dir`. --to-revision, --to-time and --archive replay the archived \
            log on top of the snapshot. With --name or --initial-cluster it makes one member's \
            directory; run it for each member with the same file. FILE may be a snapshot of etcd. \
            Exits with 3 if a damaged file or the archive's end keeps it from its goal.
            """)

    @Argument(
        help: "Snapshot file, or a directory from which to pick the newest suitable one.",
        completion: .file())
    var file: String
    @Option(help: "Data directory of the new cluster.", completion: .directory) var dataDir: String
    @Option(help: "Store replicas: 1, 3 or 5.") var replicas = 3
    @Option(help: "Restore to this revision.") var toRevision: Int64?
    @Option(help: "Restore to this time: 10m (ago), 14:05 or 2026-11-22T20:47:39.5Z.")
    var toTime: String?
    @Option(help: "Log archive directory; repeatable.", completion: .directory)
    var archive: [String] = []
    /// etcdutl takes it only together with --mark-compacted: a watch from a revision between the
    /// two would miss what the old cluster had there, without a word.
    @Option(help: "Add this to the revision. 0 keeps it and the history.")
    var bumpRevision: Int64 = BackupRank.lineRevisions
    @Flag(help: "Drop the history also with --bump-revision 0.")
    var markCompacted = false
    @Flag(help: "Take a copy of etcd's member/snap/db, which has no hash.")
    var skipHashCheck: Bool = false

    @OptionGroup(title: "One member") var member: RestoredMemberOptions

    func validate() throws {
        guard member.arguments.isEmpty || replicas == 3 else {
            throw ValidationError("--replicas does not go with etcd's flags; see --initial-cluster")
        }
        try validateNewStore(replicas: replicas, bumpRevision: bumpRevision)
        guard toRevision == nil || toTime == nil else {
            throw ValidationError("--to-revision or --to-time, not both")
        }
        if let toRevision, toRevision < 1 { throw ValidationError("--to-revision is at least 1") }
        _ = try toTime.map(MomentArgument.restoreTime)
    }

    private var goal: RestoreGoal {
        if let toRevision { return .revision(toRevision) }
        if let time = toTime.flatMap({ try? MomentArgument.restoreTime($0) }) {
            return .time(time.milliseconds)
        }
        return archive.isEmpty && !Files.isDirectory(file) ? .snapshot : .everything
    }

    func run() throws {
        let folder: String = try OutputPath.folder(dataDir)
        var command: StoreSnapshotRestore = self
        do {
            command.file = try InputPath.readable(file)
            try command.fill(folder)
        } catch {
            throw HostError(wrapping: error)
        }
    }

    private func fill(_ folder: String) throws {
        var restore = Restore(source: file, archives: archiveFolders, goal: goal)
        restore.bumpRevision = bumpRevision
        restore.marksCompacted = markCompacted || bumpRevision > 0
        var place = try NewClusterPlace(folder)
        var saved = SavedStore(restore)
        saved.checksHash = !skipHashCheck
        if !member.arguments.isEmpty {
            let (layout, own) = try member.layout()
            saved.isOneOfSeveral = layout.replicas.count > 1
            place.seed = { snapshot, directory in
                var layout: ClusterLayout = layout
                if layout.replicas.count > 1 {
                    // The members know each other by this id, until they agree on a random one.
                    let revision: Int64 = try SnapshotFile.header(snapshot).revision
                    layout.clusterID = EtcdIdentity.cluster(members: [
                        layout.clusterID, UInt64(truncatingIfNeeded: revision),
                    ])
                } else {
                    layout.clusterID = .random(in: 1 ... .max)
                }
                let path: String = directory.replicaPath(own.number)
                try Files.ensureDirectory(directory.path, mode: 0o700)
                try Files.ensureDirectory(path, mode: 0o700)
                if layout.replicas.count > 1 {
                    try ReplicaDirectory(path).store(RestoreAgreement.Record())
                }
                try ReplicaSeed.lay(snapshot: snapshot, into: path, layout: layout, replica: own)
                try directory.write(layout)
            }
            if saved.isOfEtcd {
                place.finish = {
                    try QuotaAllowance($0).write(
                        database: file, replica: $0.replicaPath(own.number))
                }
            }
        }
        let prepared: Restore.Prepared = try saved.lay(
            in: place, replicas: replicas, verb: "restored"
        ).prepared
        try report(prepared)
        if let shortfall: Restore.Shortfall = prepared.shortfall {
            throw HostError("the restore may be partial: \(shortfall.reason)", kind: .incomplete)
        }
    }

    /// A folder of snapshots has the archive that belongs to them.
    private var archiveFolders: [String] {
        if Files.isDirectory(file) { return [file] + archive.filter { $0 != file } }
        return archive.isEmpty ? [Files.folder(of: file)] : archive
    }

    private func report(_ prepared: Restore.Prepared) throws {
        if prepared.replayed > 0 {
            var time = WallTime.text(milliseconds: prepared.milliseconds)
            if let next = prepared.nextMilliseconds {
                time += ", the next one of \(WallTime.text(milliseconds: next))"
            }
            print(
                "from \(prepared.base), and \(prepared.replayed) entries of the archive,"
                    + " the last of \(time)")
        }
        let revision: Int64 = prepared.header.revision
        guard member.arguments.isEmpty else {
            return print(
                "restored revision \(revision); next: stop every member of the old cluster, then"
                    + " martlet server with the member's flags"
            )
        }
        let layout: ClusterLayout = try DataDirectory(dataDir).load().layout
        print(
            "restored revision \(revision) for \(counted(replicas, "replica"));"
                + " next: \(CommandWriter.current.up(layout, in: dataDir))")
    }
}
