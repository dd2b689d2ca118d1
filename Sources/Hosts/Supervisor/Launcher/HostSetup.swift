import Basics
import Configuration
import Credentials
import Destinations
import Glibc
import Host
import HostFiles
import HostPlan
import IngressRoutes
import Isolation
import Joining
import PluginParameters
import Restoring
import SettingsSync
import Supervisor

/// Makes a data directory ready for its processes, for a local cluster and a joined host alike.
///
/// It restores the cluster if that is asked for, checks the settings against the machine, decides
/// the members, and only then writes the settings. The caller holds the directory's lock.
struct HostSetup {
    /// A restore has found that the cluster's runtime needs namespaces of its own.
    struct IsolationNeeded: Error {}

    private var specification: HostSpecification
    private let machine: Machine
    private let notify: Notify
    /// Nil on a joined host.
    private var local: LocalPlan?

    private var directory: DataDirectory { specification.directory }
    private var options: HostOptions { specification.options }

    init(_ wanted: HostSpecification, on machine: Machine, notify: @escaping Notify) {
        (specification, self.machine, self.notify) = (wanted, machine, notify)
    }

    /// After an error, a restore is rolled back and the settings are as they were.
    mutating func run() async throws -> PreparedHost {
        try ReplicaExchange(directory).requireFinished()
        let isOwnFolder: Bool = try directory.holdsOnlyOwnFiles()
        try directory.migrate()
        if specification.local != nil { local = try LocalPlan(specification, directory.load()) }
        let restore: ClusterRestore? = try ClusterRestore.begin(
            options.restore, in: directory, isJoined: local == nil, options: options)
        do {
            let host: PreparedHost = try await prepare(restoring: restore)
            try restore?.commit(notify: notify)
            if local != nil { try directory.ignoreInGit(wholly: isOwnFolder) }
            await takeFiles(for: host)
            return host
        } catch {
            restore?.rollBack()
            throw error
        }
    }

    /// Takes the keys that flags name, and the images that wait in the directory.
    private func takeFiles(for host: PreparedHost) async {
        guard !host.layout.isStoreOnly, !options.isWitness else { return }
        if options.role == .server {
            do {
                try AccessKeys(directory: directory).rotateTokenKeys(options.kubernetes.access)
            } catch {
                notify(.warning("the ServiceAccount keys stay as they were: \(error)"))
            }
        }
        await ImageFolder(directory: directory, notify: notify).importAll(for: host.runtime.kind)
    }

    private mutating func prepare(restoring restore: ClusterRestore?) async throws -> PreparedHost {
        // A host that joins again sets its keys aside.
        if !options.rejoins { try directory.load().requireReadableState() }
        try AuthorityInstaller.installPending(in: directory)
        let before: StoredHost = directory.load()
        try completeLocalPlan(over: before, restore)
        restore?.imported?.apply(to: &specification.options)
        var file: HostFile = try before.file
        let runtime: RuntimeSettings = try checkRuntime(over: before, recordingIn: &file)
        // A file that has gone since the last start must not keep a server's node from running.
        if local != nil || file.settings?.flags != specification.remembered.flags,
            options.role == .server, !options.isWitness
        {
            try specification.kubernetes.access.checkFiles()
        }
        do { try checkDefaultCertificate() } catch {
            guard file.settings?.flags == specification.remembered.flags else { throw error }
            notify(.warning("the ingress serves an untrusted certificate: \(error)"))
        }
        let shared = try SettingsAtStart(before, options, isRestored: restore != nil)

        var host: PreparedHost
        var enrollment: Enrollment?
        if let local {
            host = try LocalMembers(plan: local, machine: machine).decide(runtime, restore)
            file.network = host.network ?? file.network
            host.layout.hasSettings = true
        } else {
            let (joined, layout) = try await enroll(shared, over: before, runtime, restore)
            (enrollment, file.member, file.network) = (joined, joined.host, joined.network)
            specification.options.isWitness = joined.host.isWitness
            if options.role == .server, specification.resetSettings?.contains("disable") != true {
                specification.kubernetes = specification.kubernetes.inheriting(from: joined.host)
            }
            host = PreparedHost(specification, layout, runtime, member: joined.host)
        }
        shared.record(in: &file)
        // All keys of a store without Kubernetes are its user's, so its flags write no settings.
        if host.layout.isStoreOnly {
            file.clusterSettings = try before.file.clusterSettings
            file.backups = try BackupSettings.resolve(options.backups, in: before)
        }
        specification.resetSettings(in: &file)
        // Such a host has no earlier settings to go back to, and needs these even if it never
        // becomes ready.
        if !before.hasLayout || restore != nil || options.rejoins {
            file.settings = specification.remembered
        } else {
            host.before = before
        }
        host.notices += [lostFlags(of: restore)].compactMap { $0 }
        try write(file, for: host)
        enrollment?.finish()
        return host
    }

    /// A join is complete once the settings are written, and a local cluster exists once its
    /// layout is. So each writes that file last.
    private func write(_ file: HostFile, for host: PreparedHost) throws {
        var steps: [HostPlan.Step] = [.writeSettings(file), .writeLayout(host.layout)]
        if local == nil { steps.reverse() }
        if options.role == .server { steps.append(.issueCertificates) }
        let executor = PlanExecutor(wanted: specification, machine: machine, notify: notify)
        do { try steps.forEach(executor.perform) } catch {
            host.undoSettings(hasServed: false, with: executor)
            throw error
        }
    }

    private func checkDefaultCertificate() throws {
        guard let path: String = specification.kubernetes.network.defaultCertificatePath else {
            return
        }
        let text: String
        do { text = try Files.loadText(path) } catch {
            throw HostError("--ingress-default-certificate: \(error)")
        }
        do { _ = try ServerCertificate(combinedPEM: text) } catch {
            throw HostError("--ingress-default-certificate \(path): \(error.reason)")
        }
    }

    private func checkRuntime(over before: StoredHost, recordingIn file: inout HostFile) throws
        -> RuntimeSettings
    {
        let isWitness: Bool =
            options.isWitness || file.member?.isWitness == true && !options.rejoins
        let request: RuntimeSettings.Request =
            try local?.runtime(over: before)
            ?? specification.runtime(over: before, runsPods: !isWitness)
        let runtime = try RuntimeSettings.resolve(request, in: before)
        try runtime.checkProviders(specification.kubernetes)
        // A host without pods leaves the choice open.
        if request.kind != nil || file.runtime != nil { file.runtime = runtime }
        return runtime
    }

    /// Takes a restored cluster's shape, and keeps a store without Kubernetes as it is.
    private mutating func completeLocalPlan(over before: StoredHost, _ restore: ClusterRestore?)
        throws
    {
        guard var plan: LocalPlan = local else { return }
        if let restore {
            if let problem = restore.savedFlags.flatMap({
                specification.local?.droppedMounts(ofSaved: $0)
            }) {
                throw HostError(problem)
            }
            plan.adopt(
                replicaCount: restore.replicaCount, nodes: restore.nodes,
                kindLabels: restore.kindLabels)
        }
        let isStore: Bool =
            try restore?.isStoreOnly ?? (before.holdsOnlyAStore() && before.layout.holdsAllReplicas)
        if isStore, plan.keepStore() {
            notify(.note("this is a store without Kubernetes, so it runs with --store-only"))
        }
        (local, specification) = (plan, plan.specification)
        guard restore != nil else { return }
        if plan.shape.isStoreOnly, let name = specification.local?.settingForKubernetes {
            throw HostError(
                "nothing is restored: --\(name) has no effect on a store without Kubernetes;"
                    + " leave it out, or add --no-store-only")
        }
        if OwnNamespaces.current == nil, try plan.lacksRoot(before, isRoot: geteuid() == 0) {
            throw IsolationNeeded()
        }
    }

    private func enroll(
        _ shared: SettingsAtStart, over before: StoredHost, _ runtime: RuntimeSettings,
        _ restore: ClusterRestore?
    ) async throws -> (Enrollment, ClusterLayout) {
        var enrollment = try Enrollment(
            before, shared.optionsWithoutRepeats, runtime: runtime.kind, notify: notify)
        if let (servers, pool) = restore?.originalAddresses {
            for note in try await enrollment.checkMaySucceed(servers, pool: pool) {
                notify(.note(note))
            }
        }
        let layout: ClusterLayout
        if let restore, let imported: ImportedSettings = restore.imported {
            layout = try await enrollment.found(
                from: restore.snapshot, without: imported.leftToWorkloads.map(\.rawValue))
        } else {
            layout = try await enrollment.run(restoring: restore?.snapshot)
        }
        let (host, folder) = (enrollment.host, enrollment.host.cniConfiguration)
        if host.podNetwork == .cni, !host.isWitness, (try? Files.entries(folder))?.isEmpty != false
        {
            notify(.progress("the node stays NotReady until \(folder) holds a CNI configuration"))
        }
        return (enrollment, layout)
    }

    /// A restored host has only the flags of this start, because the others name the original's
    /// files and ports.
    private func lostFlags(of restore: ClusterRestore?) -> Notice? {
        let given: Set<String> = specification.remembered.flags.names
        let lost: [GivenFlag] = restore?.savedFlags?.without(given).flags ?? []
        guard !lost.isEmpty else { return nil }
        return .note("this cluster last ran with " + lost.map(\.description).joined(separator: " "))
    }
}
