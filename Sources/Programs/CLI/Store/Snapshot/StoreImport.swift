import ArgumentParser
import Backup
import EtcdAPI
import Host
import HostFiles
import Inspection
import Keyspace
import Restoring
import Supervisor

/// Throws, with exit code 3, if a new cluster lacks objects because they could not be read.
func requireAllRead(_ unreadable: Int) throws(HostError) {
    guard unreadable > 0 else { return }
    throw HostError(
        "the new cluster lacks \(counted(unreadable, "object")) that could not be decrypted or"
            + " decoded", kind: .incomplete)
}

struct StoreImport: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Create a cluster from an etcd snapshot.",
        discussion: """
            FILE comes from `etcdctl snapshot save` on etcd 3.x. Revisions, versions, leases, \
            users, roles and history are preserved; the cluster id is new. The data directory must \
            be absent or empty. Start the cluster with `martlet up --data-dir`.

            With --kubernetes, the objects of kube-apiserver are converted for a local cluster \
            instead, and FILE may be k3s's. It lists what is left out, and exits with 3 if some \
            cannot be decoded.
            """)

    @Argument(help: "etcd snapshot file; - for standard input.", completion: .file()) var file:
        String
    @Option(help: "Data directory of the new cluster.", completion: .directory) var dataDir: String
    @Option(help: "Store replicas: 1, 3 or 5.") var replicas = 3
    @Option(help: "Add this to the revision to avoid reuse; implies --mark-compacted.")
    var bumpRevision: Int64 = 0
    @Flag(help: "Compact to the newest revision, so that older watches are rejected.")
    var markCompacted = false
    @Flag(help: "Accept a file without a hash, such as a stopped member's member/snap/db.")
    var skipHashCheck = false
    @Flag(help: "Convert the objects of kube-apiserver.") var kubernetes = false
    @Option(
        help: "kube-apiserver's EncryptionConfiguration file, to read encrypted objects.",
        completion: .file())
    var encryptionProviderConfig: String?

    func validate() throws {
        guard kubernetes || encryptionProviderConfig == nil else {
            throw ValidationError("--encryption-provider-config needs --kubernetes")
        }
        try validateNewStore(replicas: replicas, bumpRevision: bumpRevision)
    }

    func run() throws {
        let folder: String = try OutputPath.folder(dataDir)
        do {
            let source: String = try InputPath.readable(file)
            try kubernetes ? importObjects(source, into: folder) : importFile(source, into: folder)
        } catch {
            throw HostError(wrapping: error)
        }
    }

    private func importObjects(_ file: String, into folder: String) throws {
        var work = KubernetesImport(file: file)
        work.encryptionConfiguration = encryptionProviderConfig
        work.checksHash = !skipHashCheck
        work.revisionBump = bumpRevision
        let outcome: KubernetesImport.Outcome = try work.run(into: folder, replicas: replicas)
        for line in outcome.report { print(line) }
        print("next: \(CommandWriter.current.martlet("up", in: dataDir)) --runtime containerd")
        try requireAllRead(outcome.unreadableCount)
    }

    private func importFile(_ file: String, into folder: String) throws {
        var restore = Restore(source: file, archives: [], goal: .snapshot)
        restore.bumpRevision = bumpRevision
        restore.marksCompacted = markCompacted || bumpRevision > 0
        var saved = SavedStore(restore)
        (saved.isOfEtcd, saved.checksHash) = (true, !skipHashCheck)
        let outcome: SavedStore.Outcome = try saved.lay(
            in: try NewClusterPlace(folder), replicas: replicas, verb: "imported")
        guard let imported = outcome.imported else { preconditionFailure("it was etcd's file") }
        let header: SnapshotHeader = outcome.prepared.header
        let layout: ClusterLayout = try DataDirectory(dataDir).load().layout
        let history =
            imported.compactRevision > 0 ? ", compacted up to \(imported.compactRevision)" : ""
        print(
            "imported revision \(header.revision)\(history): \(header.keys)"
                + " keys, \(imported.changes) changes and \(imported.leases) leases for"
                + " \(counted(replicas, "replica"));"
                + " next: \(CommandWriter.current.up(layout, in: dataDir))")
    }
}
