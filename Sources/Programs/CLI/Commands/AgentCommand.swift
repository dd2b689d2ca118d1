import ArgumentParser
import Basics

/// `martlet agent`: one node agent.
struct AgentCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent", abstract: "Run the agent of one node.",
        discussion: "`martlet up` creates the data directory and starts the agents for you.")

    @Option(help: "Cluster data directory.")
    var dataDir = ".martlet"

    @Option(help: "Name of the node.")
    var node = "node-1"

    @OptionGroup var kubernetes: KubernetesFlags

    func run() async throws {
        let link = SupervisorLink()
        try await reportingErrors(to: link) {
            let directory = DataDirectory(dataDir)
            let layout = try directory.readLayout()
            guard layout.nodes.contains(node) else {
                throw CommandError("\(node) is no node of \(directory.path)")
            }
            let stop = StopLatch()
            let wasSignalled = Locked(false)
            StopSignals.whenRaised {
                wasSignalled.withLock { $0 = true }
                stop.raise()
            }
            link?.whenSupervisorEnds { stop.raise() }
            let process = AgentProcess(
                directory: directory, layout: layout, node: node, log: ProcessLog(), link: link,
                kubernetes: kubernetes.options)
            try await process.run(until: stop) {
                wasSignalled.withLock { $0 } ? .signal : .supervisorGone
            }
        }
    }
}
