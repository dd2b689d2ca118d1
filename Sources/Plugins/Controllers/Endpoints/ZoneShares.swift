import ClusterView
import Documents
import Objects
import Views

/// Divides the endpoints of a Service with `topology-mode: Auto` among the zones, in proportion
/// to the processors of their nodes.
struct ZoneShares: Sendable {
    private struct Capacity: Equatable {
        let zone: String
        let millicores: Int64
    }

    /// An endpoint may get this many times the traffic that it would get without hints.
    private static let loadMax: Double = 1.2

    /// Of the ready nodes outside the control plane.
    private var nodes: [String: Capacity] = [:]

    static func isWanted(by service: Object) -> Bool {
        let mode: String? =
            service.annotation("service.kubernetes.io/topology-aware-hints")
            ?? service.annotation("service.kubernetes.io/topology-mode")
        return mode == "Auto" || mode == "auto"
    }

    /// Takes a Node, or nil after its deletion. Returns whether the shares may have changed.
    mutating func update(_ name: String, _ node: Object?) -> Bool {
        var new: Capacity?
        if let node, node.status.conditionIsTrue("Ready"),
            node.label("node-role.kubernetes.io/control-plane") == nil,
            node.label("node-role.kubernetes.io/master") == nil
        {
            let cpu = CoreV1.Node(node).status.allocatable["cpu"]?.stringValue.flatMap {
                Quantity($0)
            }
            new = Capacity(
                zone: node.label(ServiceLabels.zone) ?? "", millicores: cpu?.milliValue ?? 0)
        }
        defer { nodes[name] = new }
        return nodes[name] != new
    }

    /// Replaces the members' hints. If it can give none, it returns the reason.
    func assign(_ members: inout [ServiceMember]) -> String? {
        for index in members.indices { members[index].endpoint.json["hints"] = nil }
        guard nodes.values.allSatisfy({ !$0.zone.isEmpty && $0.millicores > 0 }) else {
            return "a node reports no zone or no allocatable CPU"
        }
        var weights: [String: Double] = [:]
        for node in nodes.values { weights[node.zone, default: 0] += Double(node.millicores) }
        guard weights.count > 1 else { return "fewer than two zones have ready worker nodes" }
        let ready: [Int] = members.indices.filter { members[$0].endpoint.conditions.ready == true }
            .sorted { members[$0].address < members[$1].address }
        guard ready.allSatisfy({ members[$0].endpoint.zone?.isEmpty == false }) else {
            return "an endpoint has no zone"
        }
        let total: Double = weights.values.reduce(0, +)
        var needs: [String: Int] = weights.mapValues {
            max(1, Int(($0 / total * Double(ready.count) / Self.loadMax - 1e-9).rounded(.up)))
        }
        guard needs.values.reduce(0, +) <= ready.count else {
            return "there are too few ready endpoints to give each zone its share"
        }
        // An endpoint serves another zone only if its own has enough and the other has not.
        var zones: [Int: String] = [:]
        for index in ready {
            guard let own = members[index].endpoint.zone, let need = needs[own] else { continue }
            zones[index] = own
            needs[own] = need > 1 ? need - 1 : nil
        }
        var open: [String] = needs.sorted { $0.key > $1.key }.flatMap {
            Array(repeating: $0.key, count: $0.value)
        }
        for index in ready {
            let zone: String = zones[index] ?? open.popLast() ?? members[index].endpoint.zone ?? ""
            members[index].endpoint.hints.forZones = [DiscoveryV1.ForZone(["name": .string(zone)])]
        }
        return nil
    }
}
