import ArgumentParser
import Backup
import Catalogue
import Host
import HostFiles
import Restoring
import Supervisor

struct StoreRecover: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Create a new cluster from one surviving replica.",
        discussion: """
            Use this when a majority is permanently lost. Stop the cluster first. The old \
            directories are moved, not deleted. Writes that never reached the survivor are lost, \
            even if acknowledged; a snapshot or archive may be more recent. Exits with 3 if \
            damage on the survivor may have cost further writes.
            """)

    @OptionGroup var place: ClusterFlags
    @Flag(help: "Confirm that the lost replicas will never be restarted.") var forceNewCluster =
        false
    @Option(help: "Number of the surviving replica (default: the most up to date).")
    var replica: Int?
    @Option(help: "Replicas in the new cluster: 1, 3 or 5 (default: unchanged).")
    var replicas: Int?
    @Flag(help: "Drop entries that are not known to be committed.")
    var committedOnly = false
    @Option(help: "Add this to the revision. 0 keeps it and the history, except on a joined host.")
    var bumpRevision: Int64 = BackupRank.lineRevisions

    private var directory: DataDirectory { place.directory }

    func validate() throws {
        try validateNewStore(replicas: replicas, bumpRevision: bumpRevision)
    }

    func run() throws {
        do { try recover() } catch let error where !(error is HostError) {
            // A replica's own exit codes are meant for a supervisor.
            throw HostError(HostError(wrapping: error).message)
        }
    }

    private func recover() throws {
        guard forceNewCluster else {
            throw HostError(
                "this makes a new cluster of one replica, and what only the lost replicas had is"
                    + " gone for good; add --force-new-cluster to do it")
        }
        var recovery = ClusterRecovery(dataDir: directory.path)
        recovery.replica = replica
        recovery.replicas = replicas
        recovery.committedOnly = committedOnly
        recovery.bumpRevision = bumpRevision
        let outcome: ClusterRecovery.Outcome = try recovery.run()
        report(outcome)
        guard outcome.recovered.isPartial else { return }
        throw HostError(
            "the recovery is partial: replica-\(outcome.survivor) is damaged, so writes that it had"
                + " acknowledged may be lost", kind: .incomplete)
    }

    private func report(_ outcome: ClusterRecovery.Outcome) {
        let (recovered, survivor, layout) = (outcome.recovered, outcome.survivor, outcome.layout)
        for note in recovered.notes { print("note: \(note)") }
        print("from \(recovered.base) and the log of replica-\(survivor):")
        print("  \(recovered.committed) entries that it knew to be committed: kept")
        if recovered.isPartial { print("  what the damage hit or hides: lost") }
        if committedOnly {
            print("  entries that it did not know to be committed: left out")
        } else {
            print("  \(recovered.uncertain) entries that may or may not have been committed: kept")
        }
        print("  writes that never reached replica-\(survivor): lost, also if acknowledged")
        print("the old folders are in \(outcome.aside)")
        var next =
            outcome.isLocalCluster
            ? (place.name == nil
                ? CommandWriter.current.up(layout, in: place.dataDir ?? directory.path)
                : CommandWriter.current.martlet("start"))
            : "start \(layout.replicas[0].name) with its flags but for --witness,"
                + " and add others as to any cluster"
        if directory.isJoinedHost {
            next = "start this server; each other one needs `martlet node remove` or --rejoin"
        }
        print(
            "recovered revision \(outcome.revision) for"
                + " \(counted(layout.replicas.count, "replica"));"
                + " next: \(next)")
    }
}
