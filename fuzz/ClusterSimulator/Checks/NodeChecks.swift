import AgentCore
import Basics
import Documents
import HostState
import Kinds
import Objects
import Reconciling
import Sandbox

/// The checks of what really runs on the nodes.
extension ClusterSimulation {
    /// Enough for a restart with its back-off, and for the wait for a first list.
    private static let restartMilliseconds: UInt64 = 45_000

    func check(started pod: SimulatedRuntime.Pod, on host: SandboxHost) {
        let uid: String = pod.sandbox.id
        note("\(host.name) runs \(pod.object.title) \(uid.prefix(8)) at \(pod.sandbox.ip)")
        count("starts")
        checkRepetition(in: pod, on: host)
        let isMember: Bool = pod.object.controllerOwner?.kind == "StatefulSet"
        for neighbour in sandbox.hosts {
            for other in neighbour.node.runtime.sorted where other.sandbox.id != uid && other.runs {
                if other.sandbox.ip == pod.sandbox.ip {
                    fail(
                        "address",
                        "\(pod.object.title) and \(other.object.title) have \(pod.sandbox.ip)")
                }
                if isMember, other.object.key == pod.object.key,
                    memory.abandoned.isDisjoint(with: [uid, other.sandbox.id])
                {
                    fail(
                        "ordinal",
                        "\(pod.object.title) runs on \(host.name) and on \(neighbour.name)")
                }
            }
        }
        let records: [PodRecord] = host.node.disk.records
        if Set(records.map(\.address)).count < records.count {
            fail("address", "the records of \(host.name) give one address to two pods")
        }
        if pod.containers.last?.name == "main" { checkHoldings(of: pod, on: host) }
        checkPackets(of: uid)
    }

    private func checkRepetition(in pod: SimulatedRuntime.Pod, on host: SandboxHost) {
        let uid: String = pod.sandbox.id
        guard pod.containers.last?.name == "main" else {
            if pod.containers.contains(where: { $0.name == "main" && $0.state == .running }) {
                fail("init", "an init container of \(pod.object.title) starts beside the main one")
            }
            return
        }
        if pod.object.spec["restartPolicy"] == "Never", !memory.started.insert(uid).inserted,
            !memory.abandoned.contains(uid)
        {
            fail("once", "\(pod.object.title) runs again on \(host.name)")
        }
    }

    func checkEverySecond() {
        forgiveBudgets()
        let filters: Int = sandbox.hosts.reduce(0) { $0 + ($1.network?.filterVersion ?? 0) }
        if filters != memory.checkedFilters { checkPackets(of: nil) }
        memory.checkedFilters = filters
        for host in sandbox.hosts where !host.link.isReachable { checkStandsAlone(host) }
        for host in sandbox.hosts { checkWaits(on: host) }
        timeline.after(1_000) { [unowned self] in checkEverySecond() }
    }

    /// Without a server, a pod that has run starts again, unless a twin could do harm.
    private func checkStandsAlone(_ host: SandboxHost) {
        func isLongAgo(_ time: MonotonicTime?) -> Bool {
            time.map { timeline.now.milliseconds(since: $0) > Self.restartMilliseconds } ?? false
        }
        guard host.node.hasAgent, host.node.runtime.isUp, host.network?.isUp == true,
            host.node.isDiskFailing == nil, isLongAgo(memory.lastDisturbance)
        else { return }
        for pod in host.node.runtime.sorted where !pod.runs && isLongAgo(pod.lastExit) {
            // Later attempts have longer back-offs, and what a pod reads may be gone.
            guard let saved: Object = host.node.disk.pods[pod.sandbox.id], saved.isActive,
                saved.spec["restartPolicy"] == "Always", saved.spec["volumes"] == nil,
                !saved.usesDevice,
                pod.sandbox.isReady || saved.controllerOwner?.kind != "StatefulSet",
                let container: JSON = saved.spec["containers"]?[0], container["envFrom"] == nil,
                container["image"]?.stringValue?.hasPrefix("missing") == false,
                pod.containers.contains(where: { $0.name == "main" }),
                pod.containers.allSatisfy({ $0.attempt <= 1 })
            else { continue }
            fail("alone", "\(saved.title) stays down on \(host.name) while no server answers")
        }
    }
}
