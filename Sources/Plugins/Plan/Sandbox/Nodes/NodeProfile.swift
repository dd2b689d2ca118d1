package import AgentCore
package import Basics
package import Documents
package import Objects
package import Resources
package import Store

/// What a simulated node offers, and how its containers behave.
package struct NodeProfile {
    package let name: String
    package var address: IPAddress
    package var podRange: IPNetwork
    package var labels: [String: String] = [:]
    /// The default is fixed, so that a seed gives the same run on every host.
    var architecture: String = "amd64"
    /// Nil keeps that of the stored Node.
    package var capacity: JSONObject? = NodeProfile.usualCapacity
    /// Whether a stored Node that no agent has reported gets the description that it lacks.
    var completesNode: Bool = false
    /// What the Node's condition Ready says.
    var isReady: Bool = true
    package var renewMilliseconds: UInt64 = 10_000
    /// Whether the second renewal comes early, so that nodes that start together drift apart.
    var spreadsRenewals: Bool = false
    /// Whether a network process runs, for whose rules containers wait.
    package var awaitsPolicies: Bool = false
    /// Whether it has a CSI driver and a device plugin. Without them, pods start without their
    /// volumes and devices.
    package var hasDrivers: Bool = false
    /// With these it has a `SimulatedMachine`. Otherwise it pulls nothing, is never short of
    /// anything, and gives pods no tokens.
    package var settings: NodeSettings?
    /// Changes of a pod's status within this time share one write.
    package var statusDelay: Duration = .milliseconds(40)
    /// Asked whenever a container is started or probed.
    package var behavior: (Object, ContainerDescription) -> ContainerBehavior = {
        ContainerBehavior(ideal: $1, of: $0)
    }

    /// The node with this number, from 1 on, in a cluster of up to 65,000.
    package init(name: String, number: Int) {
        let base = UInt32(0x0a00_0000) + UInt32(clamping: min(number, 65_000)) << 8
        self.name = name
        address = IPAddress(v4: 0xac10_0000 + UInt32(clamping: min(number, 65_000)))
        guard let range = IPNetwork(IPAddress(v4: base), prefixLength: 24) else {
            preconditionFailure("24 is a prefix length")
        }
        podRange = range
    }

    /// Stands in for a stored Node, and leaves its description as it is.
    package init(of node: Object, number: Int) {
        self.init(name: node.name, number: number)
        let addresses: [JSON] = node.status["addresses"]?.elements ?? []
        address =
            addresses.lazy.compactMap { IPAddress($0["address"]?.stringValue ?? "") }.first
            ?? address
        podRange = IPNetwork(node.spec["podCIDR"]?.stringValue ?? "") ?? podRange
        capacity = nil
    }

    static var usualCapacity: JSONObject { capacity(cpu: "32", memory: "128Gi") }

    package static func capacity(cpu: String, memory: String) -> JSONObject {
        let json: JSON = [
            "cpu": .string(cpu), "ephemeral-storage": "1Ti", "memory": .string(memory),
            "pods": "110",
        ]
        return json.objectValue ?? JSONObject()
    }
}

/// What one simulated container does.
package struct ContainerBehavior {
    /// Nil if it runs until it is stopped.
    package var exit: (code: Int32, afterMilliseconds: UInt64)?
    package var hasImage: Bool = true
    package var passesReadiness: Bool = true
    /// How long it takes to stop, if the grace period allows that.
    package var stopMilliseconds: UInt64 = 10

    /// Init containers succeed at once, and a Job's containers after a second. Others keep running.
    package init(ideal container: ContainerDescription, of pod: Object) {
        if container.isInit {
            exit = container.isSidecar ? nil : (0, 10)
        } else if pod.controllerOwner?.kind == "Job" {
            exit = (0, 1_000)
        }
    }
}

/// How a simulated agent reaches the store.
package protocol NodeLink {
    func get(_ key: Bytes) async throws(StoreError) -> Object?
    /// Passes the node gate.
    func commit(_ request: CommitRequest) async throws(StoreError) -> CommitResponse
    func report(_ event: PodEvent, about pod: Object)
}
