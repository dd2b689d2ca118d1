import Basics
package import Configuration
import Credentials
import Glibc
import Host
import HostFiles
import HostPlan
import Isolation
import ManifestFolder
import Migrations
import PluginParameters
import Restoring
import Supervisor

/// Runs what a specification asks for: a local cluster, or one host of several.
package struct Launcher: Sendable {
    let specification: HostSpecification
    let machine: Machine
    /// Takes the host's events, on any thread.
    let report: @Sendable (HostEvent) -> Void

    var directory: DataDirectory { specification.directory }
    var notify: Notify { { report(.notice($0)) } }

    package init(
        _ specification: HostSpecification, on machine: Machine,
        report: @escaping @Sendable (HostEvent) -> Void
    ) {
        (self.specification, self.machine, self.report) = (specification, machine, report)
    }

    /// Returns when the host has stopped. Call it from the main task, because the set-up blocks.
    package func run() async throws {
        if OwnNamespaces.current != nil, specification.local != nil {
            NamespaceKeeper.redirectProxies()
            // The lock and the record are the keeper's.
            return try await launch(try RunReporter(continuingIn: directory, notify: notify))
        }
        // Before any file is converted, so that release 0.7 can still start here.
        if RemovedRemote.isSet(in: directory) { throw HostError(RemovedRemote.step) }
        let hostFiles: StoredHost = directory.load()
        let plan: LocalPlan? = try checkMachine(over: hostFiles)
        if try plan?.needsIsolation(hostFiles, isRoot: geteuid() == 0) != true {
            do { return try await holdingDirectory(launch) } catch is HostSetup.IsolationNeeded {
                // Only the backup knew its runtime. That restore has been undone.
            }
        }
        try directory.requireOwnIsolation()
        try plan?.checkIsolation(hostFiles, isRoot: geteuid() == 0)
        // Inside, a restore would not notice that its original still runs.
        if let plan, specification.options.restore != nil {
            try LocalMembers(plan: plan, machine: machine).checkPortsForRestore()
        }
        let keeper = try NamespaceKeeper(directory)
        try await holdingDirectory { _ in try await onThread { try runIsolated(by: keeper) } }
    }

    /// Checks what it can before the directory exists. Returns the plan of a local cluster.
    private func checkMachine(over hostFiles: StoredHost) throws -> LocalPlan? {
        guard specification.local != nil else {
            guard NetworkSettings.hasHostAddress else {
                throw HostError("a cluster of several hosts needs root and the package iproute2")
            }
            try Files.makeDirectories(directory.path)
            return nil
        }
        let plan = try LocalPlan(specification, hostFiles)
        if let store = plan.shape.externalStore { _ = (try store.addresses(), try store.tls()) }
        return plan
    }

    private func holdingDirectory(_ body: (RunReporter?) async throws -> Void) async throws {
        try Files.ensureDirectory(directory.path, mode: 0o700)
        let holder: String = specification.local == nil ? "martlet" : "martlet up"
        let lock = try DirectoryLock(path: directory.lockPath, holder: holder)
        defer { lock.release() }
        // A supervisor that was killed has left these behind.
        directory.removeFaultRecord()
        directory.removeFaultRequest()
        let reporter = RunReporter(beginning: specification, notify: notify)
        defer { reporter.end() }
        try await body(reporter)
    }

    /// Passes on the events of the supervisor inside the namespaces, and throws its error.
    private func runIsolated(by keeper: NamespaceKeeper) throws {
        let link = try EventLink()
        var failure: HostError?
        let code: Int32 = try keeper.run(
            HiddenVerb.supervisor.arguments(dataDir: directory.path),
            variables: [try specification.handOver()], link: link.childEnd, notify: notify
        ) { hasEnded in
            // RootlessKit's helpers hold the link too, so its end may come late.
            var isLast: Bool = false
            while let events: [HostEvent] = link.next(), !events.isEmpty || !isLast {
                for event in events {
                    if case .failed(let error) = event { failure = error } else { report(event) }
                }
                isLast = hasEnded()
            }
        }
        if let failure { throw failure }
        guard code != 0 else { return }
        throw HostError(
            "the cluster's supervisor ended with exit code \(code)",
            kind: .childExited(status: code))
    }

    private func launch(_ reporter: RunReporter?) async throws {
        let manifests: ManifestFolder? = try specification.options.manifestFolder.map {
            try ManifestFolder($0, directory: directory)
        }
        let launch: Launch = try await setUp(recordingIn: reporter)
        specification.options.restore?.removeCopy()
        let registry: LocalRegistry? =
            launch.host.hasRegistry ? await .start(in: directory, notify: notify) : nil
        // With one processor, tasks have a single thread, and the supervisor starts some.
        try await onThread {
            launch.host.runtime.lowerOOMScore()
            defer { launch.end() }
            defer { try? blockOn { await registry?.stop() } }
            try launch.host.finish(
                after: Result { try supervise(launch, manifests, registry) }, on: machine)
        }
    }

    /// Makes the directory ready for its processes. The caller holds its lock.
    package func setUp(recordingIn reporter: RunReporter?) async throws -> Launch {
        var setup = HostSetup(specification, on: machine, notify: notify)
        return Launch(try await setup.run(), by: self, recordingIn: reporter)
    }

    func executor(for wanted: HostSpecification) -> PlanExecutor {
        PlanExecutor(wanted: wanted, machine: machine, notify: notify)
    }

    /// Returns whether a service manager is restarting the host.
    private func supervise(
        _ launch: Launch, _ manifests: ManifestFolder?, _ registry: LocalRegistry?
    ) throws -> Bool {
        var host: PreparedHost = launch.host
        let handOver: String = try host.specification.handOver()
        var applying: Task<Void, Never>?
        defer { applying?.cancel() }
        var renewal = CertificateRenewal(directory: directory, issuedAt: .now())
        var warned: Set<String> = []
        let (journal, first) = (JournalRelay(), children(of: host, handOver))
        journal?.follow(first)
        defer { journal?.finish() }
        var supervisor = try Supervisor(
            program: try executablePath(), children: first, notify: notify,
            whenServing: launch.noteServing,
            whenReady: { (notices: [Notice]) throws(HostError) in
                try launch.noteReady(notices + (host.hasRegistry ? announce(registry) : []))
                if let manifests { applying = Task { await manifests.run() } }
            },
            upkeep: {
                if specification.options.role == .server { renewal.renewIfDue(now: .now()) }
                for conflict in host.conflicts where warned.insert(conflict.process).inserted {
                    notify(.warning(conflict.text))
                }
            })
        supervisor.reportObstacles = launch.note
        var installer = AuthorityInstaller(directory)
        supervisor.needsRestart = { installer.update(isSettled: $0) }
        if host.member == nil {
            supervisor.changedAgents = {
                guard let nodes: [String] = launch.changedNodes() else { return nil }
                host.layout.nodes = nodes
                let agents: [ChildProcess] = children(of: host, handOver) { $0.role == .agent }
                journal?.follow(agents)
                return agents
            }
            supervisor.whenNodesRun = launch.noteNodesRun
        }
        host.configure(&supervisor, notify: notify)
        try supervisor.run()
        return supervisor.isRestarting
    }

    /// Tells the cluster where its registry is, and returns what to tell the user. Blocking.
    private func announce(_ registry: LocalRegistry?) -> [Notice] {
        let notices: [Notice] = registry.map { [.progress("registry: " + $0.host)] } ?? []
        do {
            try machine.withAPI(directory) {
                try await RegistryHosting.announce(registry?.host, to: $0)
            }
            return notices
        } catch {
            return notices + [.warning("cannot write the ConfigMap of the registry: \(error)")]
        }
    }

    private func children(
        of host: PreparedHost, _ handOver: String,
        where isWanted: (HostProcess) -> Bool = { _ in true }
    ) -> [ChildProcess] {
        host.processes.filter(isWanted).map { process in
            var child = ChildProcess(
                name: process.name, role: process.role,
                arguments: process.verb.arguments(dataDir: directory.path),
                variables: [handOver], logPath: "\(directory.path)/\(process.logPath)",
                pidPath: directory.pidPath(process.name))
            child.servesAllNodes = [.network, .simulatedNodes].contains(process.verb)
            return child
        }
    }
}
