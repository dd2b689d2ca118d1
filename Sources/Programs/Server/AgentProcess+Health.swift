import Basics
import Diagnosis
import Glibc
import Health
import Host
import HostFiles
import NetworkFaults
import NodeAgent
import Stalls

extension AgentProcess {
    /// Of several nodes on one host, the first probes. An agent that was started by hand may have
    /// no network process beside it, and the user's CNI plugins would not connect the probes.
    func makeProbes(_ network: NetworkSettings, _ joined: HostSettings?) async throws -> HostProbes
    {
        let probesPods: Bool =
            try NetworkSettings.hasHostAddress && link != nil && speaksForHost
            && !hostFiles.hasForeignPodInterfaces()
        return try await onThread { [kubernetes] in
            HostProbes(network, joined, kubernetes, probesPods: probesPods)
        }
    }

    /// Keeps the Node's conditions about its network and clock until the task is cancelled.
    func reportHealth(_ probes: HostProbes, _ client: HealthClient, of agent: NodeAgent) async {
        let report: HostProbes.Report = agent.setCondition
        async let probing: Void = probes.run(client, report)
        async let _: Void = publishStalls(report)
        await publishNetworkFaults(report) { agent.networkFailures }
        await probing
    }

    /// Of several nodes on one host, the first speaks for what they share.
    private var speaksForHost: Bool { directory.isJoinedHost || node == layout.nodes.first }

    /// Shows the supervisor's verdicts on the Node, for `martlet why` and for the other hosts.
    private func publishStalls(_ report: HostProbes.Report) async {
        report(StallCondition.type, nil)
        guard speaksForHost, link != nil, let sheet = StallSheet.path(in: getppid()) else { return }
        var published: [String] = []
        await Pulse.deadlines.run(everyMilliseconds: ChildWatchdog.intervalMilliseconds) {
            let stalls: [String] = StallSheet.read(sheet, now: nil) ?? []
            guard stalls != exchange(&published, with: stalls) else { return }
            report(StallCondition.type, StallCondition.make(stalls))
        }
    }

    /// Each node tells of its own `failures`. Of several on one host, the first also speaks for the
    /// network process.
    private func publishNetworkFaults(_ report: HostProbes.Report, failures: () -> [String]) async {
        for area in NetworkFault.Area.allCases { report(area.rawValue, nil) }
        let file = NetworkReportFile(directory)
        let own = FaultBoard()
        var watch = NetworkWatch(now: .now())
        var published: [NetworkFault.Area: FaultList] = [:]
        await Pulse.polls.run(everyMilliseconds: 1_000) {
            // An agent that was started by hand may never have had a network process beside it.
            if speaksForHost, link != nil || Files.exists(NetworkProcess.lockPath(in: directory)) {
                watch.record(file.read(), now: .now(), wall: .now())
            }
            own.set(
                failures().map { NetworkFault(.host, reason: "RepairFailed", message: $0) },
                from: "agent")
            let lists: [NetworkFault.Area: FaultList] = watch.merged(with: own.faults)
            for area in NetworkFault.Area.allCases where lists[area] != published[area] {
                report(area.rawValue, lists[area]?.condition)
            }
            published = lists
        }
    }
}
