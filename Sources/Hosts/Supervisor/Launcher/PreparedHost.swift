import Basics
import Configuration
import Credentials
import Host
import HostFiles
import HostPlan
import Joining
import NodeAgent
import PluginParameters
import ReplicaCore
import Resources
import Supervisor

/// A host whose data directory is ready for its processes.
///
/// A local cluster's pods end with it. A joined host's pods, interfaces and packet rules outlast a
/// stop, and it follows what the rest of its cluster decides.
struct PreparedHost: Sendable {
    /// What was asked for, completed by what the directory has decided.
    let specification: HostSpecification
    var layout: ClusterLayout
    let runtime: RuntimeSettings
    /// Nil for a local cluster.
    let member: HostSettings?
    /// The ranges that a local cluster with Kubernetes has chosen.
    var network: NetworkSettings?
    /// The files to go back to if the host never becomes ready.
    var before: StoredHost?
    /// These are reported when it is ready.
    var notices: [Notice] = []

    init(
        _ specification: HostSpecification, _ layout: ClusterLayout, _ runtime: RuntimeSettings,
        member: HostSettings?
    ) {
        (self.specification, self.layout) = (specification, layout)
        (self.runtime, self.member) = (runtime, member)
    }

    private var directory: DataDirectory { specification.directory }

    var processes: [HostProcess] { HostProcess.all(layout, member, runtime: runtime.kind) }

    /// Whether this is a local cluster whose pods run images.
    var hasRegistry: Bool {
        member == nil && !layout.nodes.isEmpty && [.containerd, .cri].contains(runtime.kind)
    }

    /// A joined host's dashboard has no address that every user can reach.
    var dashboardURL: String? {
        guard member == nil, !layout.isStoreOnly, specification.kubernetes.isEnabled(.dashboard)
        else { return nil }
        return layout.activeReplicas.first.map { "https://\($0.host):\($0.apiPort)/dashboard/" }
    }

    /// The replicas that stay out of service until a person chooses a history. For a joined host,
    /// the other servers report that as an alarm.
    var conflicts: [Obstacle] {
        layout.replicas.filter { replica in
            let folder = ReplicaDirectory(directory.replicaPath(replica.number))
            return member == nil && folder.hasConflict && !Files.exists(folder.removal)
        }.map {
            Obstacle(
                $0.name, .conflict,
                "\($0.name) has committed writes that its leader lacked, so the cluster waits"
                    + " until you choose a history; docs/runbooks/corrupt-disk.md")
        }
    }

    /// Sets how the processes are restarted and stopped.
    func configure(_ supervisor: inout Supervisor, notify: @escaping Notify) {
        guard let member else {
            // Removing a container and its network takes far longer than ending a process.
            if runtime.kind != .process { supervisor.agentStopMilliseconds = 60_000 }
            if runtime.kind != .simulated { supervisor.acceptDraining() }
            supervisor.faultFiles = directory
            return
        }
        supervisor.needsEveryChild = true
        supervisor.isAgentLeaving = { directory.hasRemovedReplica }
        supervisor.restartsOnHangup = ServiceRestart.isEnabled
        let node = try? NodeSettings(arguments: specification.kubernetes.kubeletArguments)
        if let grace: Duration = node?.shutdownGrace, grace > .zero {
            let longest = NodeAgent.systemdPatience + grace + .seconds(6)
            supervisor.agentStopMilliseconds += UInt64(longest.wholeMilliseconds)
        }
        let hasOtherReason: (Bool) -> Bool = supervisor.needsRestart
        var watch = AddressWatch(
            directory, member, isFixed: specification.options.address != nil, notify: notify)
        supervisor.needsRestart = { hasOtherReason($0) || watch.hasMoved(now: .now()) }
        var (settings, restart) = (HostWatch(directory, from: member), NodeRestart(running: member))
        supervisor.needsNodeRestart = {
            restart.reason(given: settings.latest(), now: .now()).map { notify(.progress($0)) }
                != nil
        }
    }

    /// Cleans up after the supervisor, and throws if that has failed.
    func finish(after isRestarting: Result<Bool, any Error>, on machine: Machine) throws {
        if case .success(true) = isRestarting { return }
        if member == nil {
            machine.endAbandonedPods()
            RunFolder.remove(ofHost: directory.path)
        } else {
            try blockOn { await ServiceRestart(directory).endLeftovers() }
        }
        guard case .failure(let failure) = isRestarting else { return }
        guard let member, (failure as? HostError)?.kind == .foreignDirectory,
            directory.hasRemovedReplica
        else { throw failure }
        // The replica's own words do not say how to come back.
        throw HostError(
            "this server was removed from the cluster; \(member.identity.rejoinAdvice)",
            kind: .foreignDirectory)
    }

    /// Puts back the settings of a host that never became ready.
    func undoSettings(hasServed: Bool, with executor: PlanExecutor) {
        guard let before else { return }
        do {
            let after: StoredHost = directory.load()
            let plan: HostPlan = try .undoing(
                from: before, to: after, hasServed: hasServed,
                hasPods: try RuntimeSettings.hasRunningPods(after))
            for failure in plan.run(executor.perform) { executor.notify(.warning("\(failure)")) }
        } catch {
            executor.notify(.warning("cannot put the settings back: \(error)"))
        }
    }
}
