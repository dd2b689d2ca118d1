import Basics

/// A part of the routing state as it should be, and the commands that lead there. Pure.
package struct RoutingPlan: Sendable {
    package enum Command: Sendable, Hashable {
        /// A line for `ip -batch`.
        case ip(String)
        /// A line for `bridge -batch`.
        case bridge(String)

        /// Whether it only sets an option of a bridge or of its port.
        package var setsBridgeOption: Bool { line.hasPrefix("link set") && line.contains(" type ") }

        package var line: String {
            switch self {
            case .ip(let line), .bridge(let line): line
            }
        }
    }

    /// Routes with the same key replace each other.
    private struct RouteKey: Hashable {
        let destination: IPNetwork
        let metric: Int
        let isLocal: Bool

        init(_ route: RoutingState.Route) {
            (destination, metric, isLocal) = (route.destination, route.metric, route.kind == .local)
        }
    }

    package var wanted: RoutingState = RoutingState()
    /// These tell what is deleted unless it is wanted. So are a wanted VXLAN link's neighbours.
    package var ownsLink: @Sendable (String) -> Bool = { _ in false }
    package var ownsAddress: @Sendable (RoutingState.Address) -> Bool = { _ in false }
    package var ownsRoute: @Sendable (RoutingState.Route) -> Bool = { _ in false }

    package init() {}

    /// The links whose neighbours count.
    var tunnels: Set<String> {
        Set(wanted.links.filter { $0.kind != .bridge && $0.kind != .other }.map(\.name))
    }

    /// Empty if `actual` is as it should be. A command may have side effects that need others.
    package func commands(from actual: RoutingState) -> [Command] {
        let first: [String] = linkCommands(actual.links) + addressCommands(actual.addresses)
        return first.map(Command.ip) + neighbourCommands(actual.neighbours)
            + routeCommands(actual.routes).map(Command.ip)
    }

    private func linkCommands(_ actual: [RoutingState.Link]) -> [String] {
        let present = Dictionary(actual.map { ($0.name, $0) }) { first, _ in first }
        let names: Set<String> = Set(wanted.links.map(\.name))
        var lines: [String] = actual.filter { ownsLink($0.name) && !names.contains($0.name) }
            .map { "link delete \($0.name)" }
        for link in wanted.links {
            var old: RoutingState.Link? = present[link.name]
            if old?.kind != link.kind, let type = Self.type(link.kind) {
                if old.take() != nil { lines.append("link delete \(link.name)") }
                let address: String = link.mac.map { " address " + Self.text($0) } ?? ""
                lines.append("link add \(link.name)\(address) type \(type)")
            }
            lines += Self.settings(link, over: old).map { "link set \(link.name) \($0)" }
        }
        return lines
    }

    private static func settings(_ link: RoutingState.Link, over old: RoutingState.Link?)
        -> [String]
    {
        var settings: [String] = []
        if let mac = link.mac, let old, old.mac != mac { settings.append("address " + text(mac)) }
        if let mtu = link.mtu, old?.mtu != mtu { settings.append("mtu \(mtu)") }
        if let master = link.master, old?.master != master { settings.append("master " + master) }
        if link.hasHairpin == true, old?.hasHairpin != true {
            settings.append("type bridge_slave hairpin on")
        }
        // A kernel that is built without these options does not list them.
        if link.filtersIPv4 == true, old?.filtersIPv4 == false {
            settings.append("type bridge nf_call_iptables 1")
        }
        if link.filtersIPv6 == true, old?.filtersIPv6 == false {
            settings.append("type bridge nf_call_ip6tables 1")
        }
        return settings + (old?.isUp == true ? [] : ["up"])
    }

    private func addressCommands(_ actual: [RoutingState.Address]) -> [String] {
        func text(_ one: RoutingState.Address) -> String {
            "\(one.address)/\(one.prefixLength) dev \(one.device)"
        }
        let surplus = actual.filter { ownsAddress($0) && !wanted.addresses.contains($0) }
        // Without duplicate detection an address is usable at once, also as a route's source.
        return surplus.map { "address delete " + text($0) }
            + wanted.addresses.filter { !actual.contains($0) }.map {
                "address replace " + text($0) + ($0.address.isIPv6 ? " nodad" : "")
            }
    }

    private func neighbourCommands(_ actual: [RoutingState.Neighbour]) -> [Command] {
        func command(_ verb: String, _ one: RoutingState.Neighbour) -> Command {
            let place: String = "\(Self.text(one.mac)) dev \(one.device)"
            return one.isForwarding
                ? .bridge("fdb \(verb) \(place) dst \(one.address) self permanent")
                : .ip("neighbour \(verb) \(one.address) lladdr \(place) nud permanent")
        }
        let (present, needed, owned) = (Set(actual), Set(wanted.neighbours), tunnels)
        let surplus = actual.filter { owned.contains($0.device) && !needed.contains($0) }
        return surplus.map { command("delete", $0) }
            + wanted.neighbours.filter { !present.contains($0) }.map { command("replace", $0) }
    }

    private func routeCommands(_ actual: [RoutingState.Route]) -> [String] {
        let present = Dictionary(grouping: actual, by: RouteKey.init)
        let needed: Set<RouteKey> = Set(wanted.routes.map(RouteKey.init))
        var lines: [String] = actual.filter { ownsRoute($0) && !needed.contains(RouteKey($0)) }
            .map(Self.deletion)
        for route in wanted.routes {
            let rivals: [RoutingState.Route] = present[RouteKey(route)] ?? []
            let position: Int? = rivals.firstIndex { rival in
                var rival: RoutingState.Route = rival
                if route.device == nil { rival.device = nil }
                return rival == route
            }
            // The kernel refuses to replace a route by one that it has further down.
            lines += position.map { rivals[..<$0].map(Self.deletion) } ?? [Self.replacement(route)]
        }
        return lines
    }

    private static func deletion(_ route: RoutingState.Route) -> String {
        "route delete " + text(route)
    }

    private static func replacement(_ route: RoutingState.Route) -> String {
        let isOnLink: Bool = route.device != nil && route.gateway?.isIPv6 == false
        let source: String = route.source.map { " src \($0)" } ?? ""
        return "route replace " + text(route) + source + (isOnLink ? " onlink" : "")
    }

    private static func text(_ route: RoutingState.Route) -> String {
        var text: String = route.kind == .local ? "local " : ""
        text += "\(route.destination) proto \(route.origin) metric \(route.metric)"
        if let gateway = route.gateway { text += " via \(gateway)" }
        if let device = route.device { text += " dev " + device }
        return text
    }

    private static func text(_ mac: Bytes) -> String {
        mac.map { Bytes([$0]).hex }.joined(separator: ":")
    }

    private static func type(_ kind: RoutingState.Link.Kind) -> String? {
        switch kind {
        case .bridge: return "bridge"
        case .vxlan(let id, let local, let port, let learns):
            let source: String = local.map { " local \($0)" } ?? ""
            return "vxlan id \(id)\(source) dstport \(port) \(learns ? "" : "no")learning"
        case .other: return nil
        }
    }
}
