import Objects

/// How many nodes of each zone are not ready, and how fast they may therefore lose their pods.
struct ZoneHealth {
    enum Pace {
        case normal, slow
        /// No further node is tainted.
        case paused
        /// Existing taints are removed too.
        case withdrawn
    }

    private struct Counts {
        var nodes: Int = 0
        var unready: Int = 0
    }

    /// Above this many nodes a mostly sick zone still evicts, slowly.
    private static let largeZoneNodes: Int = 50
    private static let unhealthyShare: Double = 0.55

    private var zones: [String: Counts] = [:]
    private var all: Counts = Counts()

    static func zone(of node: Object) -> String {
        ["region", "zone"].map {
            node.label("failure-domain.beta.kubernetes.io/" + $0)
                ?? node.label("topology.kubernetes.io/" + $0) ?? ""
        }.joined(separator: "/")
    }

    /// Then more likely the control plane is cut off.
    var isEverythingLost: Bool { all.nodes > 0 && all.unready == all.nodes }

    mutating func count(_ node: Object?, by amount: Int) {
        guard let node, node.label("node.kubernetes.io/exclude-disruption") == nil else { return }
        let unready: Int = node.status.conditionIsTrue("Ready") ? 0 : amount
        let name: String = Self.zone(of: node)
        var zone: Counts = zones[name] ?? Counts()
        zone.nodes += amount
        zone.unready += unready
        zones[name] = zone.nodes == 0 ? nil : zone
        all.nodes += amount
        all.unready += unready
    }

    /// A zone that is lost as a whole is evacuated at the normal pace.
    func pace(in name: String) -> Pace {
        if isEverythingLost { return .withdrawn }
        guard let zone: Counts = zones[name], zone.unready > 2, zone.unready < zone.nodes,
            Double(zone.unready) >= Double(zone.nodes) * Self.unhealthyShare
        else { return .normal }
        return zone.nodes > Self.largeZoneNodes ? .slow : .paused
    }
}
