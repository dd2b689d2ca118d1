import Configuration
package import HostFiles

package import enum Supervisor.ChildRole

/// One process that a host runs.
package struct HostProcess: Equatable {
    /// Names its pid file, and the process in messages.
    package let name: String
    package let role: ChildRole
    package let command: String
    /// The words that tell it from the other processes of its command.
    package let identity: [String]
    /// Relative to the data directory.
    package let logPath: String

    /// Its command line, without the program.
    package func arguments(dataDir: String) -> [String] {
        [command, "--data-dir", dataDir] + identity + [HostSpecification.marker]
    }

    /// Those of a local cluster, servers first.
    package static func local(_ layout: ClusterLayout, isSimulated: Bool) -> [HostProcess] {
        let servers: [HostProcess] = layout.activeReplicas.map { server($0.name, $0.number) }
        guard !layout.isStoreOnly else { return servers }
        guard isSimulated else {
            return servers + layout.nodes.map { agent($0, node: $0, folder: $0) } + [network]
        }
        // No packet may go to a simulated pod's address, so there is no network process.
        let name: String = DataDirectory.simulatedNodesName
        return servers + [
            HostProcess(
                name: name, role: .agent, command: name, identity: [], logPath: name + "/agent.log")
        ]
    }

    /// Those of a joined host, the server first.
    package static func joined(_ host: HostSettings) -> [HostProcess] {
        let servers: [HostProcess] = host.identity.role == .server ? [server("server", 1)] : []
        guard !host.isWitness else { return servers }
        return servers + [agent("agent", node: host.identity.name, folder: "node"), network]
    }

    private static func server(_ name: String, _ number: Int) -> HostProcess {
        HostProcess(
            name: name, role: .server(replica: number), command: "server",
            identity: ["--replica", String(number)], logPath: "replica-\(number)/server.log")
    }

    private static func agent(_ name: String, node: String, folder: String) -> HostProcess {
        HostProcess(
            name: name, role: .agent, command: "agent", identity: ["--node", node],
            logPath: folder + "/agent.log")
    }

    private static var network: HostProcess {
        let name: String = DataDirectory.networkName
        return HostProcess(
            name: name, role: .network, command: name, identity: [], logPath: name + "/network.log")
    }
}
