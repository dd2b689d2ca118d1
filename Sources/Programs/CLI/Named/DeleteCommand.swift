import ArgumentParser
import Basics
import Documents
import Glibc
import Host
import HostFiles
import Isolation
import Maintenance
import Server
import Supervisor

/// `martlet delete`
struct DeleteCommand: AsyncParsableCommand, ChoosesCluster {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "delete",
        abstract: "Stop a local cluster, and delete its data and its context.",
        discussion: """
            Its volumes and the backups in its data directory go too. On a terminal, it lists them \
            and asks first.
            """)

    @OptionGroup var operand: ClusterOperand
    @OptionGroup var flags: ClusterFlags

    @Flag(name: .shortAndLong, help: "Delete without asking.")
    var yes: Bool = false

    /// It finds its cluster by itself, because that may be damaged.
    var chosenCluster: ClusterFlags? { nil }

    func validate() throws {
        // In a script, the name may be missing because a variable is not set.
        guard [operand.cluster, flags.name, flags.dataDir].count(where: { $0 != nil }) == 1 else {
            throw ValidationError("name one cluster, as NAME or with --name or --data-dir")
        }
    }

    func run() async throws {
        let place: ClusterFlags = operand.or(flags)
        try await reportingErrors {
            let directory: DataDirectory = try place.find().directory
            guard let name: String = place.name ?? NamedCluster(at: directory)?.name else {
                return try await deleteUnnamed(directory)
            }
            // Before the lock, so that other clusters can start while the question is open.
            try await confirm(try NamedCluster(existing: name).directory)
            let lock: DirectoryLock = try await onThread { try NamedCluster.lock() }
            defer { lock.release() }
            let cluster = try NamedCluster(existing: name)
            // A damaged record must not make the cluster impossible to delete.
            let recorded: [String] = (try? cluster.readRecord())?.kubeconfigs ?? []
            try await Self.delete(cluster.directory, kubeconfigs: recorded, source: .null)
        }
    }

    /// The user has chosen this folder, so it must prove to hold a cluster and nothing else.
    private func deleteUnnamed(_ directory: DataDirectory) async throws {
        CommandWriter.point(at: directory)
        guard try directory.hasOnlyFailedToStart || directory.load().layout.holdsAllReplicas,
            !directory.isJoinedHost
        else {
            throw HostError(
                "\(directory.path) is one host of a cluster; see `martlet reset --delete-data`")
        }
        if let target: String = Files.linkTarget(directory.path) {
            throw HostError("\(directory.path) is a link to \(target); give that to --data-dir")
        }
        let foreign: [String] = try directory.foreignEntries()
        guard foreign.isEmpty else {
            let names: String = ChangeText.printable(foreign.prefix(10).joined(separator: ", "))
            throw HostError(
                "nothing is deleted, because \(directory.path) also holds what may be yours:"
                    + " \(names); move that away first")
        }
        try await confirm(directory)
        // Without this file, no merged context can be recognized.
        let source: JSON = (try? UserKubeconfig.read(directory.kubeconfigPath)) ?? .null
        let isDotted: Bool = directory.path.hasSuffix("/.") || directory.path.hasSuffix("/..")
        let path: String = (isDotted ? Files.resolved(directory.path) : nil) ?? directory.path
        try await Self.delete(DataDirectory(path), kubeconfigs: [], source: source)
    }

    private func confirm(_ directory: DataDirectory) async throws {
        guard !yes, isatty(STDIN_FILENO) == 1, try Files.isPresent(directory.path) else { return }
        try await onThread { try confirmDeletion(of: directory) }
    }

    private static func delete(_ directory: DataDirectory, kubeconfigs: [String], source: JSON)
        async throws
    {
        let files = Set(kubeconfigs + ((try? UserKubeconfig.paths()) ?? []))
        if let running = RunningSupervisor(lockPath: directory.lockPath) {
            try await StopCommand.stop(running, in: directory, hurries: true)
        }
        if try Files.isPresent(directory.path) {
            try await deleteData(in: directory)
        } else {
            say("\(directory.path) was deleted or moved before, so no data is deleted")
        }
        try CallingUser.become()
        let problems: [String] = files.sorted().compactMap { path in
            do {
                try removeContext(of: directory, source: source, from: path)
                return nil
            } catch { return "\(error)" }
        }
        guard problems.isEmpty else {
            throw HostError(
                "the cluster is deleted, but its context may remain: "
                    + problems.joined(separator: "; "))
        }
    }

    private static func deleteData(in directory: DataDirectory) async throws {
        if (try? directory.load().layout)?.isBootstrapped == true,
            (try? directory.load().runtime)?.kind != .simulated,
            let hostFiles: StoredHost = try filesForReset(in: directory)
        {
            let reset = try HostReset(hostFiles)
            // Links and rules of that range now belong to another cluster.
            if try !reset.isRangeServed() {
                return try await reset.run(deletingData: true, notify: printNotice, confirm: {})
            }
        }
        let lock = try DirectoryLock(path: directory.lockPath)
        defer { lock.release() }
        // A replica that was started by hand has no supervisor to stop it.
        for name in try Files.directories(in: directory.path) where name.hasPrefix("replica-") {
            try DirectoryLock(path: "\(directory.path)/\(name)/lock", holder: "martlet").release()
        }
        // An isolated cluster's has ended with its namespaces.
        if !directory.isIsolated { try HostReset.dropMemory(of: directory) }
        try HostReset.requireNoMounts(below: directory)
        // RootlessKit is needed only for what this leaves.
        if !directory.isIsolated { Files.remove(directory.path) }
        try await onThread { try SubordinateFiles.remove(in: directory) }
        Files.remove(directory.path)
        guard try !Files.isPresent(directory.path) else {
            throw HostError("cannot delete \(directory.path); is something mounted there?")
        }
        say("deleted \(directory.path)")
    }

    /// Damaged files must not make a cluster impossible to delete. Nil if they no longer tell
    /// which links and rules are the cluster's. Throws for the files of a newer release.
    private static func filesForReset(in directory: DataDirectory) throws -> StoredHost? {
        let hostFiles: StoredHost = directory.load()
        guard case .unreadable(let error) = hostFiles.hostFile else { return hostFiles }
        guard error.kind != .foreignDirectory else { throw error }
        printNotice(.warning("\(error.message); its pods, links and packet rules may remain"))
        return nil
    }

    /// A file without the context is not even locked.
    private static func removeContext(of directory: DataDirectory, source: JSON, from path: String)
        throws
    {
        guard let old = KubeconfigEntries(try UserKubeconfig.read(path)) else { return }
        var new: KubeconfigEntries = old
        new.removeContexts(of: directory.path, source: source)
        guard new.json != old.json else { return }
        try UserKubeconfig.edit(path) { $0.removeContexts(of: directory.path, source: source) }
        say("removed its context from \(path)")
    }
}
