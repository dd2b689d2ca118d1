import ArgumentParser
import Basics
import Configuration
import Host
import HostFiles
import Launcher
import PodRuntime
import Server
import Supervisor

/// `martlet agent`: one node agent.
struct AgentCommand: HostCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent", abstract: "Run the agent of one node.",
        discussion: """
            With --server and a token, this host joins a cluster and runs pods, the Service proxy, \
            DNS and ingress. On a host that has joined, `martlet agent` alone starts it. On one \
            machine, `martlet start` starts the agents for you.
            """)

    static let name: HostCommandName = .agent

    @OptionGroup var flags: DeclaredFlags<AgentCommand, First>

    func run(_ host: HostConfiguration) async throws {
        let wanted: HostSpecification = host.specification
        if host.facts.runsJoinedHost {
            return try await reportingErrors {
                try await Launcher(wanted, report: HostEventPrinter(wanted.directory).show).run()
            }
        }
        try await Self.run(host.flags.value(of: "node") ?? "node-1", of: wanted)
    }

    static func run(_ node: String, of host: HostSpecification) async throws {
        let directory: DataDirectory = host.directory
        try await runSupervised { link in
            let hostFiles: StoredHost = directory.load()
            guard try hostFiles.layout.nodes.contains(node) else {
                throw HostError("\(node) is no node of \(directory.path)")
            }
            let (stop, hurry) = (StopLatch(), StopLatch())
            let wasSignalled = Locked(false)
            @Sendable func stopWithPods() {
                wasSignalled.withLock { $0 = true }
                stop.raise()
            }
            StopSignals.whenRaised {
                hurry.raise()
                stopWithPods()
            }
            let connectivity: Watched<Connectivity> = Watched(.healthy)
            link?.listen(whenAskedToDrain: stopWithPods) { wanted in
                connectivity.update { $0 = wanted }
            } whenSupervisorEnds: {
                hurry.raise()
                stop.raise()
            }
            let process = try AgentProcess(
                hostFiles: hostFiles, node: node, link: link,
                kubernetes: host.kubernetes.inheriting(from: try hostFiles.joined),
                mounts: host.local?.mounts ?? [])
            try await process.run(until: stop, hurry: hurry, connectivity: connectivity) {
                wasSignalled.withLock { $0 } ? .signal : .supervisorGone
            }
        }
    }
}
