import Basics
import Configuration
import Credentials
import Host
import HostFiles
import HostPlan
import Joining
import NodeAgent
import PluginParameters
import Resources
import Restoring
import SettingsSync
import Supervisor

/// One host of a cluster of several. Its pods, interfaces and packet rules outlast a stop.
struct JoinedHost: PreparedHost, Sendable {
    private(set) var specification: HostSpecification
    private let host: HostSettings
    let runtime: RuntimeSettings

    private var directory: DataDirectory { specification.directory }
    private var options: HostOptions { specification.options }

    var processes: [HostProcess] { HostProcess.joined(host) }
    /// The other servers report a conflict, as an alarm.
    var conflicts: [Obstacle] { [] }

    static func requirePrivileges() throws(HostError) {
        guard NetworkSettings.hasHostAddress else {
            throw HostError("a cluster of several hosts needs root and the package iproute2")
        }
    }

    /// Founds, joins, restores or resumes. The caller holds the directory's lock.
    init(preparing wanted: HostSpecification) async throws {
        let last: StoredHost = wanted.directory.load()
        let (hadFlags, flags) = (try? last.flagsFile.get()?.flags, wanted.remembered.flags)
        // A file that has gone since the last start must not keep the node from running.
        if wanted.options.role == .server, !wanted.options.isWitness, hadFlags != flags {
            try wanted.kubernetes.access.checkFiles()
        }
        let setup: HostSetup = try await Self.prepare(wanted.directory, wanted.options)
        (host, runtime) = (setup.host, setup.runtime)
        specification = wanted
        specification.options.isWitness = host.isWitness
        // A host that has just joined needs its flags even if it never becomes ready, but a full
        // disk must not prevent the start.
        if hadFlags == nil || wanted.options.rejoins {
            do { try wanted.remembered.write(to: directory) } catch { say("warning: \(error)") }
        }
        let folder: String = host.cniConfiguration
        if host.podNetwork == .cni, !host.isWitness, (try? Files.entries(folder))?.isEmpty != false
        {
            say("the node stays NotReady until \(folder) holds a CNI configuration")
        }
    }

    private static func prepare(_ directory: DataDirectory, _ options: HostOptions) async throws
        -> HostSetup
    {
        let restore: ClusterRestore? = try ClusterRestore.begin(
            options.restore, in: directory, isJoined: true, options: options)
        do {
            // A host that joins again sets its keys aside.
            if !options.rejoins { try directory.load().requireReadableState() }
            try AuthorityInstaller.installPending(in: directory)
            let hostFiles: StoredHost = directory.load()
            let settings = try SettingsAtStart(hostFiles, options, isRestored: restore != nil)
            var setup = try HostSetup(hostFiles, settings.optionsWithoutRepeats)
            try setup.runtime.checkProviders(options.kubernetes)
            if let (servers, pool) = restore?.originalAddresses {
                for note in try await setup.checkMaySucceed(servers, pool: pool) {
                    say("note: \(note)")
                }
            }
            try await setup.run(restoring: restore?.snapshot)
            try settings.save(on: setup.host)
            try restore?.commit()
            return setup
        } catch {
            restore?.rollBack()
            throw error
        }
    }

    func configure(_ supervisor: inout Supervisor) {
        supervisor.needsEveryChild = true
        supervisor.isAgentLeaving = { directory.hasRemovedReplica }
        supervisor.restartsOnHangup = ServiceRestart.isEnabled
        let node = try? NodeSettings(arguments: options.kubernetes.kubeletArguments)
        if let grace: Duration = node?.shutdownGrace, grace > .zero {
            let longest = NodeAgent.systemdPatience + grace + .seconds(6)
            supervisor.agentStopMilliseconds += UInt64(longest.wholeMilliseconds)
        }
        let hasOtherReason: (Bool) -> Bool = supervisor.needsRestart
        var watch = AddressWatch(directory, host, isFixed: options.address != nil)
        supervisor.needsRestart = { hasOtherReason($0) || watch.hasMoved(now: .now()) }
        var (settings, restart) = (HostWatch(directory, from: host), NodeRestart(running: host))
        supervisor.needsNodeRestart = {
            restart.reason(given: settings.latest(), now: .now()).map { say($0) } != nil
        }
    }

    func finish(after isRestarting: Result<Bool, any Error>) throws {
        if case .success(true) = isRestarting { return }
        try blockOn { await ServiceRestart(directory).endLeftovers() }
        do {
            _ = try isRestarting.get()
        } catch let error as HostError
            where error.kind == .foreignDirectory
            && directory.hasRemovedReplica
        {
            // The replica's own words do not say how to come back.
            throw HostError(
                "this server was removed from the cluster; \(host.identity.rejoinAdvice)",
                kind: error.kind)
        }
    }

    func announce(_ layout: ClusterLayout) {
        // Its address may have moved since the start.
        let host: HostSettings = (try? directory.load().joined) ?? self.host
        let identity: HostIdentity = host.identity
        guard let own = host.ownServer else {
            let role: String = host.isWitness ? "witness" : "agent"
            return say("ready: \(role) \(identity.name) at \(identity.address)")
        }
        var hints = Hints.current
        hints.directory = directory.path
        hints.isHostDefault = directory.path == DataDirectory.hostDefault
        say("to add a host: \(hints.martlet("token create"))")
        say("ready: server \(identity.name) at \(own); next: \(hints.kubectl("get nodes"))")
    }
}
