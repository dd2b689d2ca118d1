import Basics
import Configuration
import HostFiles
import HostPlan
import HostState
import Isolation
import PluginParameters
import Supervisor

extension LocalMembers {
    /// In an isolated cluster, opens its ports on the host and returns notices for the user.
    func openEntrances(
        _ layout: ClusterLayout, _ network: NetworkSettings?, runtime: RuntimeSettings.Kind
    ) throws -> [Notice] {
        guard OwnNamespaces.current != nil, let network else { return [] }
        try LocalPlan.requireContainerd(runtime)
        var entrances = ClusterEntrances(
            published: specification.local?.published ?? [],
            node: layout.nodes.first.flatMap(network.podRange)?.host(1))
        if kubernetes.isEnabled(.ingress) {
            let (plain, tls) = kubernetes.ingressPorts(isJoined: false)
            entrances.ingress[80] = plain.flatMap { UInt16(exactly: $0) }
            entrances.ingress[443] = tls.flatMap { UInt16(exactly: $0) }
        }
        let asked = kubernetes.network.ingressPortFlags.map(\.port)
        // No load balancer asks for the proxy's health, and two clusters would collide there.
        for port in network.servedPorts(layout, nil, kubernetes)
        where port.address?.isLoopback == true && port.number != NetworkOptions().healthPort {
            if entrances.ingress.values.contains(port.number), !asked.contains(Int(port.number)) {
                entrances.optional.append(port.number)
            } else {
                entrances.required.append(port.number)
            }
        }
        let lines: [String] = try entrances.open()
        try directory.markAsIsolated()
        return
            (lines + ["isolated: pods and pulls reach this machine as \(OwnNamespaces.hostName)"])
            .map { .progress($0) }
    }
}
