import Basics
import Configuration
import Credentials
import Destinations
import Glibc
import Host
import HostFiles
import HostPlan
import Isolation
import Joining
import PluginParameters
import Restoring
import SettingsSync
import Supervisor

/// Carries out a `LocalPlan`: checks it against this machine, and then writes the data directory.
struct LocalSetup {
    /// A restore has found that the cluster's runtime needs namespaces of its own.
    struct IsolationNeeded: Error {}

    private(set) var plan: LocalPlan
    private let machine: Machine

    var specification: HostSpecification { plan.specification }
    var directory: DataDirectory { specification.directory }
    var kubernetes: KubernetesOptions { specification.kubernetes }
    private var restore: RestoreRequest? { specification.options.restore }
    private var clusterFlags: HostOptions {
        HostOptions(kubernetes, backups: specification.options.backups)
    }

    /// Checks what it can before the directory exists, and writes nothing.
    init(_ wanted: HostSpecification, _ hostFiles: StoredHost, on machine: Machine) throws {
        plan = try LocalPlan(wanted, hostFiles, isInOwnNamespaces: OwnNamespaces.current != nil)
        self.machine = machine
        if let store = plan.shape.externalStore { _ = (try store.addresses(), try store.tls()) }
    }

    /// Throws if the cluster cannot run in namespaces of its own.
    func checkIsolation(_ hostFiles: StoredHost) throws {
        try directory.requireOwnIsolation()
        try plan.checkIsolation(hostFiles, isRoot: geteuid() == 0)
        // Inside, a restore would not notice that its original still runs.
        var random = SystemRandomNumberGenerator()
        if restore != nil { try checkPortsForRestore(.new(plan.shape, random: &random)) }
    }

    /// Restores the cluster if that is asked for, and checks everything else. The caller holds the
    /// directory's lock, and performs the cluster's `setUp` steps.
    func prepare() throws -> LocalCluster {
        var setup: LocalSetup = self
        let isOwnFolder: Bool = try directory.holdsOnlyOwnFiles()
        let restored: ClusterRestore? = try ClusterRestore.begin(
            restore, in: directory, isJoined: false, options: clusterFlags)
        if let restored {
            try setup.finish(restored)
            try directory.ignoreInGit(wholly: isOwnFolder)
        }
        let hostFiles: StoredHost = directory.load()
        try hostFiles.requireReadableState()
        if try hostFiles.holdsOnlyAStore(), try hostFiles.layout.holdsAllReplicas {
            setup.keepStore()
        }
        let cluster: LocalCluster = try setup.check(over: hostFiles)
        try directory.ignoreInGit(wholly: isOwnFolder)
        return cluster
    }

    private mutating func keepStore() {
        guard plan.keepStore() else { return }
        say("note: this is a store without Kubernetes, so it runs with --store-only")
    }

    private mutating func finish(_ restored: ClusterRestore) throws {
        do {
            try requireMounts(of: restored.savedFlags, isRestored: true)
            plan.adopt(
                replicaCount: restored.replicaCount, nodes: restored.nodes,
                kindLabels: restored.kindLabels)
            if restored.isStoreOnly { keepStore() }
            if plan.shape.isStoreOnly, let name = specification.local?.settingForKubernetes {
                throw CommandError(
                    "nothing is restored: --\(name) has no effect on a store without Kubernetes;"
                        + " leave it out, or add --no-store-only")
            }
            let hostFiles: StoredHost = directory.load()
            if OwnNamespaces.current == nil, try plan.lacksRoot(hostFiles, isRoot: geteuid() == 0) {
                throw IsolationNeeded()
            }
            _ = try RuntimeSettings.resolve(specification.options.runtime, in: hostFiles)
            for file in try clusterSettings(over: hostFiles, isRestored: true) {
                try file.write(to: directory)
            }
            try replaceSavedMounts()
            try restored.seed(plan.shape)
            try checkPortsForRestore(try directory.load().layout)
            try restored.commit()
        } catch {
            restored.rollBack()
            throw error
        }
    }

    private func requireMounts(of last: RememberedFlags?, isRestored: Bool) throws(CommandError) {
        guard let last,
            let problem = specification.local?.droppedMounts(after: last, isRestored: isRestored)
        else { return }
        throw CommandError(problem)
    }

    /// If this start fails after the restore, the next one must not take the backup's mounts.
    private func replaceSavedMounts() throws(CommandError) {
        guard let saved: RememberedFlags = try? directory.load().remembered else { return }
        var flags: RememberedFlags = saved.without([LocalOptions.mountFlag])
        flags.flags += specification.remembered.flags.filter { $0.name == LocalOptions.mountFlag }
        try flags.write(to: directory)
    }

    private func checkPortsForRestore(_ layout: ClusterLayout) throws(CommandError) {
        do {
            try NeededPort.local(layout, ingress: nil).requireFree(asking: machine.whyPortIsTaken)
        } catch {
            let advice: String = restore?.isCopy == true ? "" : "; " + RestoreRequest.copyAdvice
            throw CommandError("nothing is restored: \(error)\(advice)")
        }
    }

    /// Checks the flags that are settings of the cluster, and returns the files that hold them.
    private func clusterSettings(over hostFiles: StoredHost, isRestored: Bool = false) throws
        -> [SettingsFile]
    {
        // All keys of a store without Kubernetes are its user's.
        guard !plan.shape.isStoreOnly else {
            return [.backups(try BackupSettings.resolve(clusterFlags.backups, in: hostFiles))]
        }
        return try SettingsAtStart(
            hostFiles, clusterFlags, isRestored: isRestored,
            forgetting: specification.local?.forgotten ?? []
        ).localFiles
    }

    private func check(over hostFiles: StoredHost) throws -> LocalCluster {
        let shared: [SettingsFile] = try clusterSettings(over: hostFiles)
        try kubernetes.access.checkFiles()
        try requireMounts(of: try? hostFiles.remembered, isRestored: false)
        let runtime = try RuntimeSettings.resolve(specification.options.runtime, in: hostFiles)
        try runtime.checkProviders(kubernetes)
        try plan.check(runtime)
        let network = try plan.network(over: hostFiles, runtime: runtime.kind) {
            try machine.selectRanges(hostFiles, kubernetes.network, $0)
        }
        if !hostFiles.hasLayout { try directory.requireNoStrayData() }
        var random = SystemRandomNumberGenerator()
        var layout: ClusterLayout = try plan.layout(over: hostFiles, random: &random)
        let gone: String? = try specification.local?.goneMount(among: layout.nodes) {
            try Files.resolvedIfPresent($0) != nil
        }
        if let gone { throw CommandError(gone) }
        layout.noteFolders(directory.folder(of:))
        layout.noteFormerNodes(directory.nodesNotKnownRemoved)
        let hasIngress: Bool =
            network != nil && runtime.kind != .simulated && kubernetes.isEnabled(.ingress)
        try NeededPort.local(layout, ingress: hasIngress ? kubernetes.network : nil)
            .requireFree(asking: machine.whyPortIsTaken)
        let entrances: [String] = try openEntrances(layout, network, runtime: runtime.kind)
        // After a crash, a node that leaves now has pods that no agent would ever end.
        if hostFiles.hasLayout, try !hostFiles.layout.nodes.allSatisfy(Set(layout.nodes).contains) {
            machine.endAbandonedPods()
        }
        let files: [SettingsFile?] = [
            .layout(layout), network.map(SettingsFile.network), .runtime(runtime),
        ]
        return LocalCluster(
            specification: specification, before: hostFiles, layout: layout, runtime: runtime,
            setUp: (files.compactMap { $0 } + shared).map(HostPlan.Step.write) + [
                .issueCertificates
            ],
            notices: notices(layout, isNew: !hostFiles.hasLayout) + entrances
                + [specification.remembered.note(after: hostFiles)].compactMap { $0 },
            endAbandonedPods: machine.endAbandonedPods)
    }

    private func notices(_ layout: ClusterLayout, isNew: Bool) -> [String] {
        var notices: [String] = []
        if specification.options.runtime.kind == nil, isNew, !layout.nodes.isEmpty {
            notices.append("pods run the host's programs; images need --runtime containerd")
        }
        if !layout.isStoreOnly, kubernetes.isEnabled(.dashboard),
            let first = layout.activeReplicas.first
        {
            notices.append(
                "dashboard: https://\(first.host):\(first.apiPort)/dashboard/; sign in with: "
                    + Hints.current.martlet("dashboard"))
        }
        return notices
    }
}
