package import AddressRecords
import Backup
import BackupFiles
import Basics
import Catalogue
import Destinations
import Host
package import HostFiles
import Keyspace
import Migrations
package import Supervisor
import VolumeCopies

/// Fills a data directory from a backup or a snapshot: all of it, or none.
///
/// The caller holds the directory's lock. From `begin` on, a scratch folder marks the restore as
/// unfinished, and until `commit` a list in it names what was added. So a failed or killed restore
/// is undone and never started from.
package struct ClusterRestore {
    /// What laying out a cluster makes.
    private static let laidOut: [String] =
        ["cluster.json", "host.json", "kubeconfig", "pki"] + (1...5).map { "replica-\($0)" }
    /// What does not make a directory too full for a backup.
    private static let tolerated: Set<String> = [
        "lock", "lost+found", "backups", "snapshots", "up.log", "named.json", "namespaces",
        "running.json", "start.lock", BackupIndex.folderName,
    ]

    private let directory: DataDirectory
    /// For the replicas to begin with.
    package private(set) var snapshot: String = ""
    /// Of the cluster that was saved, where it is known.
    package private(set) var replicaCount: Int?
    package private(set) var nodes: [String]?
    package private(set) var kindLabels: [String: [String: String]]?
    /// Whether what was saved is a store without Kubernetes.
    package private(set) var isStoreOnly: Bool = false
    /// Those of the cluster that was saved. A copy does not keep them.
    package private(set) var savedFlags: RememberedFlags?
    /// Set if the source is the store of a Kubernetes cluster that moves in.
    package private(set) var imported: ImportedSettings?
    private var notices: [Notice] = []
    /// The cluster whose place the new one takes; nil for a copy.
    private var original: StoredCluster?

    private var scratch: String { directory.path + "/restoring" }
    private var listPath: String { scratch + "/added" }
    private var folders: PreparedFolders { PreparedFolders(directory) }

    /// Puts keys, settings and volumes in place and prepares the snapshot. Without a request it
    /// returns nil, and only checks that no restore was left unfinished.
    ///
    /// - Parameter options: the other flags of this start.
    package static func begin(
        _ request: RestoreRequest?, in directory: DataDirectory, isJoined: Bool,
        options: HostOptions = HostOptions(role: .server)
    ) throws -> ClusterRestore? {
        var restore = ClusterRestore(directory: directory)
        guard let request else {
            // With a layout and no list, only the scratch folder's removal was cut short.
            guard !Files.exists(restore.listPath),
                directory.hasLayout || !Files.exists(restore.scratch)
            else {
                throw HostError(
                    "a restore into \(directory.path) was interrupted; run it again with --restore")
            }
            return nil
        }
        restore.rollBack()
        for name in try Files.names(directory.path)
        where name == "cluster.json" || name.hasPrefix("replica-") {
            if try restore.folders.obstacle(at: name) == nil { continue }
            let start: String =
                isJoined ? "a restart needs only `martlet server`" : "start without it"
            throw HostError(
                "--restore does not overwrite \(directory.path)/\(name); \(start). "
                    + (try restore.adviceOnUsedDirectory()))
        }
        do {
            let host = RestoringHost(
                isJoined: isJoined, givenName: options.name, hostName: hostName().lowercased())
            var known: VolumeRestore.DamagedCopies? = VolumeRestore.DamagedCopies()
            while let damaged = known.take() {
                do { try restore.prepare(request, on: host, options, avoiding: damaged) } catch let
                    more as VolumeRestore.DamagedCopies
                {
                    restore.rollBack()
                    (restore, known) = (ClusterRestore(directory: directory), more)
                }
            }
        } catch {
            restore.rollBack()
            throw HostError("nothing is restored", because: error)
        }
        return restore
    }

    /// The addresses of the cluster that this one succeeds, which may still be running. Nil for a
    /// copy, which takes none of them.
    package var originalAddresses: (servers: [ServerAddress], pool: AddressPool?)? {
        original.map { ($0.servers, $0.pool) }
    }

    /// Lays out the replicas of `martlet up`.
    package func seed(_ shape: ClusterShape) throws {
        var random = SystemRandomNumberGenerator()
        var layout = ClusterLayout.new(shape, random: &random)
        layout.kindLabels = kindLabels
        try ClusterSeed.lay(snapshot: snapshot, into: directory, layout: layout)
    }

    package func commit(notify: Notify) throws {
        for name in try Files.entries(scratch) where name != "added" {
            Files.remove("\(scratch)/\(name)")
        }
        let replicas: [String] = try Files.directories(in: directory.path)
            .filter { $0.hasPrefix("replica-") }.map { "\(directory.path)/\($0)" }
        for replica in replicas { try RestoreRoom.requireStoreRoom(in: replica) }
        try HostProgram.output(
            "sync", ["--file-system", directory.path] + replicas, within: HostProgram.bulkDeadline)
        Files.remove(listPath)
        try Files.syncFolder(of: listPath)
        Files.remove(scratch)
        for notice in notices { notify(notice) }
    }

    /// Removes what this restore, or an interrupted one, has added.
    package func rollBack() {
        // Without the list, nothing tells what is ours: the mark stays, and keeps starts away.
        guard let added = try? Files.readTextIfPresent(listPath) ?? "" else { return }
        for name in added.split(separator: "\n") {
            let paths: [String] =
                name.hasSuffix("/")
                ? (try? folders.contents(String(name.dropLast()))) ?? [] : [String(name)]
            for path in paths { Files.remove("\(directory.path)/\(path)") }
        }
        // The next restore or download replaces what stays.
        if Files.exists(scratch) { try? folders.discardStaged() }
        Files.remove(scratch)
    }

    /// Whoever empties the directory to make room would delete the volumes in it.
    private func adviceOnUsedDirectory() throws -> String {
        let advice: String = "For a new cluster, give another --data-dir"
        for name in try Files.names(directory.path)
        where name == "node" || StoredCluster.localNumber(ofNode: name) != nil {
            let storage: String = "\(directory.path)/\(name)/storage"
            guard try !Files.volumeNames(in: storage).isEmpty else { continue }
            return advice + ", and keep this one, because \(storage) holds the data of volumes"
        }
        return advice
    }

    private mutating func prepare(
        _ request: RestoreRequest, on host: RestoringHost, _ options: HostOptions,
        avoiding damaged: VolumeRestore.DamagedCopies
    ) throws {
        let present: [String] = try Files.names(directory.path)
        let staging = DataDirectory(scratch + "/new")
        try Files.makeDirectories(staging.path)
        try Files.syncFolder(of: scratch)
        if host.isJoined, try moveIn(request, options, through: staging, beside: present) { return }
        var restore: Restore
        var origin: String = request.source
        var volumes = VolumeRestore(staging: staging, scratch: scratch)
        volumes.known = damaged
        var others: [BackupCandidate] = []
        var rollbacks: [NamespaceRollback] = []
        let resolved = try RestoreSource(request, scratch: scratch).resolve(for: host)
        switch resolved {
        case .snapshots(let found):
            guard !request.isCopy || !host.isJoined && !present.contains("pki") else {
                throw HostError("--as-copy needs a backup, not a snapshot with saved keys")
            }
            restore = found
        case .backup(let chosen):
            (origin, others) = (chosen.shown, chosen.others)
            (volumes.stored, volumes.gathers) = (chosen.stored, request.isCopy && host.isJoined)
            try requireEmpty(present, request)
            try folders.link(from: staging)
            notices += chosen.notes.map { .note($0) }
            restore = try unpack(chosen, request, &volumes, isJoined: host.isJoined)
            rollbacks = try volumes.choose(among: others, isNamed: chosen.isNamed, of: request)
        }
        // A server's files for a snapshot are in place already.
        let inherited = InheritedSettings(
            directory: present.contains("host.json") ? directory : staging, options: options)
        if !request.isCopy {
            let seen = try inherited.highestRevision(
                beside: request.source, among: others, for: directory)
            restore.overtakenRevision = seen.revision
            notices += seen.notes.map { .note($0) }
        }
        // Clients that saw revisions after the snapshot must list again instead of missing changes.
        restore.bumpRevision = BackupRank.lineRevisions
        restore.marksCompacted = true
        var store = SavedStore(restore)
        store.rollbacks = rollbacks
        let ownID: String? = try inherited.directory.load().joined?.identity.id
        if host.isJoined, !request.isCopy {
            var removed = RemovedHosts(scratch: scratch + "/later")
            removed.search(beside: request, restoring: resolved, in: directory)
            store.revokedHosts = removed.ids.filter { $0 != ownID }
            notices += removed.notes.map { .note($0) }
        }
        let saved: SavedStore.Outcome = try store.prepare(scratch: scratch)
        let prepared: Restore.Prepared = try saved.prepared.requireGoal()
        snapshot = prepared.path
        var stored = try StoredCluster(keyspace: scratch + "/keyspace")
        if case .snapshots = resolved { isStoreOnly = !stored.isKubernetes }
        guard !isStoreOnly || !host.isJoined else {
            throw HostError(
                "this is a store without Martlet's Kubernetes objects",
                remedy: .restoreAsLocalCluster)
        }
        try host.checkMayBecome(volumes.server, nodes: stored.nodeNames)
        if host.isJoined, !request.isCopy {
            notices += stored.notesOnHosts(besides: ownID).map { .note($0) }
        }
        // A copy changes the nodes of the volumes, by which the backups know them.
        let claims = stored.claims
        stored = try settleIdentity(prepared, stored, inherited, isCopy: request.isCopy)
        let files: [String] =
            try [snapshot]
            + Files.entries(scratch + "/keyspace").map { "\(scratch)/keyspace/\($0)" }
        let storeBytes: UInt64 = files.reduce(0) { $0 + Files.usedBytes($1) }
        if !request.skipsVolumes { try volumes.fill(claims, storeBytes: storeBytes) }
        notices += ImageRestore.fill(
            staging, from: volumes.sources, isCopy: request.isCopy, storeBytes: storeBytes
        ).map { .note($0) }

        notices += try SurvivingHosts.prepare(prepared, in: scratch, after: volumes)
        try install(staging, beside: present)
        noteVolumes(volumes, of: claims, own: try directory.load().joined?.identity.name)
        nodes = nodes ?? stored.localNodeCount.map { ClusterLayout.nodeNames(count: $0) }
        notices += (prepared.notes + (try stored.complete(directory))).map { .note($0) }
        if request.temporaryFolder != nil { origin = "the piped input" }
        notices.append(.progress("restored \(origin) as revision \(prepared.header.revision)"))
        notices.append(.note(saved.startNote))
    }

    /// Returns false, having added nothing, unless the source is the store of a Kubernetes cluster.
    private mutating func moveIn(
        _ request: RestoreRequest, _ options: HostOptions, through staging: DataDirectory,
        beside present: [String]
    ) throws -> Bool {
        // Those are the saved keys for a snapshot of Martlet's own objects.
        if let name: String = present.first(where: ["host.json", "pki"].contains) {
            guard request.asksForImport else { return false }
            throw HostError(
                "\(directory.path) is not empty: it holds \(name). "
                    + (try adviceOnUsedDirectory()))
        }
        guard let outcome = try KubernetesImport.run(request, options, scratch, into: staging)
        else {
            return false
        }
        (snapshot, imported) = (outcome.snapshot, outcome.settings)
        notices += outcome.report.map { .progress($0) }
        try install(staging, beside: present)
        return true
    }

    /// - Parameter own: the name of this host's node; nil for a local cluster.
    private mutating func noteVolumes(
        _ volumes: VolumeRestore, of claims: ClaimInventory, own: String?
    ) {
        notices += volumes.notes(on: claims) { [directory] place in
            (own ?? place.node) == place.node
                && Files.exists("\(directory.storagePath(place.node))/\(place.name)")
        }.map { .note($0) }
    }

    /// Makes the cluster the original's successor or a copy of it, and returns what it stores then.
    private mutating func settleIdentity(
        _ prepared: Restore.Prepared, _ stored: StoredCluster, _ inherited: InheritedSettings,
        isCopy: Bool
    ) throws -> StoredCluster {
        savedFlags = try? inherited.directory.load().remembered
        try inherited.refresh(from: stored)
        notices += try WitnessPromotion.run(in: inherited.directory, stored).map { .note($0) }
        guard isCopy else {
            try inherited.checkRepository()
            original = stored
            return stored
        }
        try inherited.checkCopySharesNothing(with: stored)
        let keyspace: String = scratch + "/keyspace"
        notices += try ClusterCopy(staging: inherited.directory, directory: directory)
            .run(prepared, keyspace: keyspace, isKubernetes: stored.isKubernetes)
            .map { .note($0) }
        return try StoredCluster(keyspace: keyspace)
    }

    private func install(_ staging: DataDirectory, beside present: [String]) throws {
        let later: [String] =
            Self.laidOut.filter { !present.contains($0) }
            + present.filter { $0.hasPrefix("replica-") }.map { $0 + "/" }
        try folders.install(staging) { added in
            guard !added.contains(where: { $0.utf8.contains(0x0a) }) else {
                throw HostError("the name of a volume holds a line break")
            }
            try Files.save(listPath, text: (added + later).joined(separator: "\n"), mode: 0o600)
        }
    }

    private func requireEmpty(_ present: [String], _ request: RestoreRequest) throws {
        let given: [[UInt64]] = [request.source, request.identityPath, request.passwordPath]
            .compactMap {
                $0.flatMap(Files.identity)
            }
        for name in present where !Self.tolerated.contains(name) {
            guard !given.contains(Files.identity("\(directory.path)/\(name)") ?? []),
                let obstacle: String = try folders.obstacle(at: name)
            else { continue }
            throw HostError("\(directory.path) is not empty: it holds \(obstacle)")
        }
    }

    private mutating func unpack(
        _ chosen: RestoreSource.Chosen, _ request: RestoreRequest, _ volumes: inout VolumeRestore,
        isJoined: Bool
    ) throws -> Restore {
        let header: BackupFile.Header = try BackupReader(chosen.path).header
        guard header.server.isEmpty != isJoined else {
            throw isJoined
                ? HostError("this is a backup of a local cluster", remedy: .restoreAsLocalCluster)
                : HostError(
                    "this is a backup of the server \(header.server)", remedy: .restoreAsServer)
        }
        try volumes.open(chosen.path, shown: chosen.shown)
        let saved: String = volumes.snapshot
        let staging: DataDirectory = volumes.staging
        if RemovedRemote.isSet(in: staging) {
            notices.append(.note("backups no longer go to backup-remote; set backup-repository"))
        }
        try staging.migrate()
        let layout: ClusterLayout = try staging.load().layout
        isStoreOnly = try staging.load().holdsOnlyAStore()
        Files.remove(staging.layoutPath)
        // Release 0.4 saved it. Its ports and kubeconfigs are those of the source.
        Files.remove(staging.path + "/named.json")
        if [1, 3, 5].contains(layout.replicas.count) { replicaCount = layout.replicas.count }
        if !layout.isStoreOnly { (nodes, kindLabels) = (layout.nodes, layout.kindLabels) }
        guard let time = request.time else {
            return Restore(source: saved, archives: [], goal: .snapshot)
        }
        return try BackupTime.restore(saved, to: time, beside: request.source, scratch)
    }
}
