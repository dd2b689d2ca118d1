import Basics
package import Configuration
import Credentials
import Glibc
import Host
import HostFiles
import HostPlan
import Isolation
import ManifestFolder
import PluginParameters
import Restoring
import Supervisor

/// Runs what a specification asks for: a local cluster, or one host of several.
package struct Launcher: Sendable {
    let specification: HostSpecification
    let machine: Machine

    var directory: DataDirectory { specification.directory }

    package init(_ specification: HostSpecification, on machine: Machine) {
        (self.specification, self.machine) = (specification, machine)
    }

    /// Runs a joined host until it has stopped. Call it from the main task: the preparation blocks.
    package func runJoined() async throws {
        try JoinedHost.requirePrivileges()
        try Files.makeDirectories(directory.path)
        let lock = try DirectoryLock(path: directory.lockPath, holder: "martlet")
        defer { lock.release() }
        let manifests: ManifestFolder? = try checkFolders()
        let host = try await JoinedHost(preparing: specification)
        // With one processor, tasks have a single thread, and the supervisor starts some.
        try await onThread {
            try runUntilStopped(Launch(host, on: machine, reportingTo: nil), manifests)
        }
    }

    /// Blocks until a local cluster has stopped, and returns the exit code.
    package func run() throws -> Int32 {
        let hostFiles: StoredHost = directory.load()
        let setup = try LocalSetup(specification, hostFiles, on: machine)
        if OwnNamespaces.current != nil {
            NamespaceKeeper.redirectProxies()
            // The lock and the record are the keeper's.
            try launch(reportingTo: try RunReporter(continuingIn: directory))
            return 0
        }
        if try !setup.plan.needsIsolation(hostFiles, isRoot: geteuid() == 0) {
            do {
                try holdingDirectory { try launch(reportingTo: $0) }
                return 0
            } catch is LocalSetup.IsolationNeeded {
                // Only the backup knew its runtime. That restore has been undone.
            }
        }
        try setup.checkIsolation(hostFiles)
        let keeper = try NamespaceKeeper(directory)
        return try holdingDirectory { _ in
            try keeper.run(supervisorArguments, variables: [try specification.handOver()])
        }
    }

    /// Other commands recognize a local cluster's supervisor by these words.
    var supervisorArguments: [String] { ["up", "--data-dir", directory.path] }

    private func holdingDirectory<Value>(_ body: (RunReporter) throws -> Value) throws -> Value {
        try Files.ensureDirectory(directory.path, mode: 0o700)
        let lock = try DirectoryLock(path: directory.lockPath)
        defer { lock.release() }
        let reporter = RunReporter(beginning: specification)
        defer { reporter.end() }
        return try body(reporter)
    }

    private func launch(reportingTo reporter: RunReporter?) throws {
        let manifests: ManifestFolder? = try checkFolders()
        try runUntilStopped(try setUp(reportingTo: reporter), manifests)
    }

    /// Makes the directory of a local cluster ready for its processes. The caller holds its lock.
    package func setUp(reportingTo reporter: RunReporter?) throws -> Launch {
        let cluster = try LocalSetup(specification, directory.load(), on: machine).prepare()
        let launch = Launch(cluster, on: machine, reportingTo: reporter)
        try launch.setUp(cluster)
        return launch
    }

    /// Throws if the data directory or the folder of manifests cannot be used. Returns the latter.
    private func checkFolders() throws -> ManifestFolder? {
        let manifests: ManifestFolder? = try specification.options.manifestFolder.map {
            try ManifestFolder($0, directory: directory)
        }
        try ReplicaExchange(directory).requireFinished()
        return manifests
    }

    private func runUntilStopped(_ launch: Launch, _ manifests: ManifestFolder?) throws {
        specification.options.restore?.removeCopy()
        launch.host.runtime.lowerOOMScore()
        defer { launch.end() }
        try launch.host.finish(after: Result { try supervise(launch, manifests) })
    }

    /// Returns whether a service manager is restarting the host.
    private func supervise(_ launch: Launch, _ manifests: ManifestFolder?) throws -> Bool {
        let host: any PreparedHost = launch.host
        var applying: Task<Void, Never>?
        defer { applying?.cancel() }
        var renewal = CertificateRenewal(directory: directory, issuedAt: .now())
        var warned: Set<String> = []
        var supervisor = try Supervisor(
            program: try executablePath(), dataDirectory: directory.path,
            children: try children(of: host),
            whenServing: launch.noteServing,
            whenReady: { () throws(HostError) in
                try launch.noteReady()
                if let manifests { applying = Task { await manifests.run() } }
            },
            upkeep: {
                if specification.options.role == .server { renewal.renewIfDue(now: .now()) }
                for conflict in host.conflicts where warned.insert(conflict.process).inserted {
                    say("warning: " + conflict.text)
                }
            })
        supervisor.reportObstacles = launch.note
        var installer = AuthorityInstaller(directory)
        supervisor.needsRestart = { installer.update(isSettled: $0) }
        host.configure(&supervisor)
        try supervisor.run()
        return supervisor.isRestarting
    }

    private func children(of host: any PreparedHost) throws -> [ChildProcess] {
        let handOver: String = try host.specification.handOver()
        return host.processes.map { process in
            ChildProcess(
                name: process.name, role: process.role,
                arguments: process.arguments(dataDir: directory.path),
                variables: [handOver], logPath: "\(directory.path)/\(process.logPath)",
                pidPath: directory.pidPath(process.name))
        }
    }
}
