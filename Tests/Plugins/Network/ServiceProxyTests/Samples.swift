import Basics
import Documents
import ServiceProxy
import Testing
import Views

/// A host with two nodes, and short ways to write Services for it.
struct Samples {
    var host: HostTopology

    init() throws {
        let nodes: [HostTopology.Node] = try [1, 2].map { number in
            HostTopology.Node(
                name: "node-\(number)", address: try #require(IPAddress("10.244.\(number).1")),
                podRange: try #require(IPNetwork("10.244.\(number).0/24")))
        }
        host = HostTopology(
            serviceRange: try #require(IPNetwork("10.96.0.0/16")),
            clusterRange: try #require(IPNetwork("10.244.0.0/16")),
            hostAddress: try #require(IPAddress("10.244.0.1")), nodes: nodes)
    }

    func endpoint(node: Int, _ last: Int, _ conditions: JSON = [:], hints: JSON = [:]) -> JSON {
        [
            "addresses": [.string("10.244.\(node).\(last)")], "nodeName": .string("node-\(node)"),
            "conditions": conditions, "hints": hints,
        ]
    }

    func compile(
        name: String = "web", _ spec: JSON = [:], _ endpoints: [JSON], ingress: JSON = [],
        conditions: JSON = []
    ) -> CompiledService {
        var all: JSON = ["clusterIP": "10.96.1.1", "ports": [["port": 80]]]
        for member in spec.objectValue ?? JSONObject() { all[member.key] = member.value }
        let service: JSON = [
            "metadata": ["namespace": "default", "name": .string(name)], "spec": all,
            "status": ["loadBalancer": ["ingress": ingress], "conditions": conditions],
        ]
        let slice: JSON = [
            "addressType": "IPv4", "endpoints": .array(endpoints),
            "ports": [["port": 8080], ["name": "dns", "protocol": "UDP", "port": 5353]],
        ]
        return RouteCompiler.compile(
            CoreV1.Service(service), slices: [DiscoveryV1.EndpointSlice(slice)], host: host)
    }
}

extension ServiceRoute.Action {
    var text: String {
        backends.isEmpty ? "\(self)" : backends.map(\.description).joined(separator: " ")
    }
}
