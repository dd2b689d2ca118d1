package import HostFiles

package import enum Supervisor.ChildRole

/// One process that a host runs.
package struct HostProcess: Equatable {
    /// Names its pid file, and the process in messages.
    package let name: String
    package let role: ChildRole
    package let verb: HiddenVerb
    /// Relative to the data directory.
    package let logPath: String

    /// Those of a host or a local cluster, servers first.
    package static func all(
        _ layout: ClusterLayout, _ member: HostSettings?, runtime: RuntimeSettings.Kind
    ) -> [HostProcess] {
        let replicas: [ClusterLayout.Replica] =
            member?.identity.role == .agent ? [] : layout.activeReplicas
        let servers: [HostProcess] = replicas.map {
            HostProcess(
                name: member == nil ? $0.name : "server", role: .server(replica: $0.number),
                verb: .server(replica: $0.number), logPath: "replica-\($0.number)/server.log")
        }
        guard !layout.isStoreOnly, member?.isWitness != true else { return servers }
        // No packet may go to a simulated pod's address, so there is no network process.
        guard runtime != .simulated else {
            let name: String = DataDirectory.simulatedNodesName
            return servers + [
                HostProcess(
                    name: name, role: .agent, verb: .simulatedNodes, logPath: name + "/agent.log")
            ]
        }
        let agents: [HostProcess] = layout.nodes.map {
            HostProcess(
                name: member == nil ? $0 : "agent", role: .agent, verb: .agent(node: $0),
                logPath: (member == nil ? $0 : "node") + "/agent.log")
        }
        let name: String = DataDirectory.networkName
        return servers + agents + [
            HostProcess(name: name, role: .network, verb: .network, logPath: name + "/network.log")
        ]
    }
}
