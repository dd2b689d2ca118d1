import AgentCore
package import Basics
package import HostState
package import Objects

/// A node: its disk, its container runtime, and the agent while that runs.
package final class SimulatedNode {
    /// What survives a reboot.
    package struct Disk {
        /// By uid, with the status that the agent last gave them.
        package var pods: [String: Object] = [:]
        /// What each pod's start has read, by uid and key.
        var reads: [String: [Bytes: Object?]] = [:]
        package var records: [PodRecord] = []
        var clearances: [String: Clearance] = [:]
    }

    package var profile: NodeProfile
    package let clock: HostClock
    package let runtime: SimulatedRuntime
    package internal(set) var disk: Disk = Disk()
    /// Called when the agent moves a volume's data to the trash.
    package var onReclaim: ((Object) -> Void)?
    /// The first and the last of the renewals of its Lease that have followed without a gap.
    package internal(set) var renewals: (first: MonotonicTime, last: MonotonicTime)?

    let link: any NodeLink
    /// Called when `disk.records` has changed.
    var onRecords: (() -> Void)?
    /// Pods from before the simulation, by uid. They are left as they are until they change.
    var inherited: [String: Object] = [:]
    private(set) var agent: SimulatedAgent?

    init(_ profile: NodeProfile, timeline: Timeline, link: any NodeLink) {
        self.profile = profile
        self.link = link
        clock = HostClock(timeline)
        runtime = SimulatedRuntime(clock, range: profile.podRange)
    }

    package var hasAgent: Bool { agent != nil }

    /// Leaves these pods as their statuses show them, until they are changed or deleted.
    package func inherit(_ pods: [Object]) {
        for pod in pods { inherited[pod.uid] = pod }
    }

    func startAgent() {
        guard agent == nil else { return }
        runtime.forgetEvents()
        agent = SimulatedAgent(self)
    }

    func stopAgent() {
        agent?.isAlive = false
        (agent, runtime.onEvent) = (nil, nil)
    }
}
