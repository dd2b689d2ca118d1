import Configuration
package import Host
import HostFiles
import HostPlan
import Joining
import Supervisor

/// One run of a host's processes. It performs each plan when its time has come.
package final class Launch {
    let host: any PreparedHost
    private let executor: PlanExecutor
    private let reporter: RunReporter?
    private var failures: [HostPlan.Failure] = []
    private var hasServed: Bool = false
    private var hasBeenReady: Bool = false

    private var wanted: HostSpecification { host.specification }

    init(_ host: any PreparedHost, on machine: Machine, reportingTo reporter: RunReporter?) {
        (self.host, self.reporter) = (host, reporter)
        executor = PlanExecutor(wanted: host.specification, machine: machine)
    }

    /// Writes the files of a local cluster. If that fails, the settings are as they were.
    func setUp(_ cluster: LocalCluster) throws {
        do { try cluster.setUp.forEach(executor.perform) } catch {
            end()
            throw error
        }
    }

    /// Call it when the servers answer.
    package func noteServing() throws(HostError) {
        hasServed = true
        let layout: ClusterLayout = try wanted.directory.load().layout
        try wanted.directory.updateLayout { $0.isBootstrapped = true }
        carryOut(.whenServing(wanted, layout))
        if layout.isBootstrapped { try wanted.directory.learnMembers() }
    }

    /// Call it when every process is ready.
    package func noteReady() throws(HostError) {
        hasBeenReady = true
        let layout: ClusterLayout = try wanted.directory.load().layout
        carryOut(.whenReady(wanted, layout))
        host.announce(layout)
        reporter?.noteReady(wanted, failures: failures)
    }

    func note(_ obstacles: [Obstacle]) { reporter?.note(host.conflicts + obstacles) }

    /// Call it when the processes have ended. It puts back the settings of a local cluster that
    /// never became ready.
    package func end() {
        guard !hasBeenReady, let cluster = host as? LocalCluster, cluster.before.hasLayout else {
            return
        }
        do {
            let after: StoredHost = wanted.directory.load()
            carryOut(
                try .undoing(
                    from: cluster.before, to: after, hasServed: hasServed,
                    hasPods: try RuntimeSettings.hasRunningPods(after)))
        } catch {
            say("warning: cannot put the settings back: \(error)")
        }
    }

    private func carryOut(_ plan: HostPlan) {
        for failure in plan.run(executor.perform) {
            say("warning: \(failure)")
            failures.append(failure)
        }
    }
}
