import Basics
import Views

/// A node that answers probes from the pod network.
package struct ProbePeer: Codable, Sendable {
    /// The MTU of a node's probes, or 0 if it has none.
    static let annotation: String = "martlet.io/probe-mtu"
    private static let sampleMax: Int = 8

    let name: String
    let address: IPAddress
    let mtu: Int
    /// The revision of its Lease.
    var heartbeat: Int64 = 0

    /// Nil for a node that is not Ready, and for one without probes.
    init?(_ node: CoreV1.Node) {
        guard node.status.conditions.contains(where: { $0.type == "Ready" && $0.status == "True" }),
            let mtu = node.metadata.annotations[Self.annotation].flatMap({ Int($0) }), mtu > 0,
            let address = IPNetwork(node.spec.podCIDR)?.address(at: 1)
        else { return nil }
        (name, self.address, self.mtu) = (node.metadata.name, address, mtu)
    }

    /// The positions in a ring of nodes that the one at `own` probes. They are spread evenly, and
    /// each node is probed by as many as it probes.
    package static func sample(for own: Int, among count: Int) -> [Int] {
        let size = min(sampleMax, count - 1)
        return (0..<size).map { (own + 1 + $0 * (count - 1) / size) % count }
    }
}
