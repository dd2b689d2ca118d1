import Basics
import Kinds

/// The cluster's part of the kernel's IPVS table, and the `ipvsadm --restore` lines that change it.
package struct VirtualServers: Sendable {
    private enum State {
        case serving
        /// Weight 0. Deleting a real server would cut its open connections.
        case draining
        case drained
        /// With a weight or a forwarding method that Martlet does not use.
        case altered
    }

    private let host: HostTopology
    private var servers: [Frontend: [AddressPort: State]] = [:]
    /// The scheduler and the flags of each server, such as `rr persistent`.
    private var options: [Frontend: [String]] = [:]

    /// `listing` is the content of /proc/net/ip_vs.
    package init(listing: String, host: HostTopology) {
        self.host = host
        var current: Frontend?
        for line in listing.utf8.split(separator: 0x0a) {
            let words: [String] = line.split(separator: 0x20).compactMap { String($0) }
            let target: AddressPort? = words.count > 1 ? Self.parse(words[1]) : nil
            if words.first == "->" {
                guard let current, let target, words.count > 4 else { continue }
                let unweighted: State = words[4] == "0" ? .drained : .draining
                let weighted: State = words[2...3] == ["Masq", "1"] ? .serving : .altered
                servers[current]?[target] = words[3] == "0" ? unweighted : weighted
            } else if let target, Self.owns(target, host),
                let transport = TransportProtocol(rawValue: words[0].lowercased())
            {
                current = Frontend(transport, target)
                servers[Frontend(transport, target)] = [:]
                options[Frontend(transport, target)] = Array(words.dropFirst(2).prefix(2))
            } else {
                current = nil
            }
        }
    }

    package var frontends: Set<Frontend> { Set(servers.keys) }

    /// Names a server that treats new connections otherwise than in `wanted`, if there is one.
    package func difference(from wanted: VirtualServers) -> String? {
        func weighted(_ states: [AddressPort: State]?) -> [AddressPort: State]? {
            states?.filter { $0.value == .serving || $0.value == .altered }
        }
        return frontends.union(wanted.frontends).filter {
            options[$0] != wanted.options[$0]
                || weighted(servers[$0]) != weighted(wanted.servers[$0])
        }.map(\.destination).min()?.description
    }

    /// Whether IPVS carries out the route's main action. Packet rules handle the other routes:
    /// IPVS serves only local addresses, and making an external IP local would open all the
    /// host's ports on it. It would also bypass the filter that protects `hostAddress`.
    static func serves(_ route: ServiceRoute, _ host: HostTopology) -> Bool {
        route.destinations.allSatisfy { owns($0, host) }
            && !route.action.backends.contains { $0.address == host.hostAddress }
    }

    /// Makes these frontends, and those of `routes`, match `routes`.
    package mutating func update(_ frontends: Set<Frontend>, to routes: RouteSet) -> [String] {
        var lines: [String] = []
        let clientMask: String = host.clusterRange.base.isIPv6 ? " -M 128" : ""
        for frontend in frontends.union(routes.frontends.keys) {
            let name: String = Self.name(frontend)
            guard let route = routes.frontends[frontend], Self.serves(route, host) else {
                if servers.removeValue(forKey: frontend) != nil { lines.append("-D " + name) }
                options[frontend] = nil
                continue
            }
            options[frontend] = route.affinitySeconds == nil ? ["rr"] : ["rr", "persistent"]
            let persistence: String = route.affinitySeconds.map { " -p \($0)" + clientMask } ?? ""
            lines.append("\(servers[frontend] == nil ? "-A" : "-E") \(name) -s rr\(persistence)")
            var states: [AddressPort: State] = servers[frontend] ?? [:]
            for backend in route.action.backends where states[backend] != .serving {
                lines.append(
                    "\(states[backend] == nil ? "-a" : "-e") \(name) -r \(backend) -m -w 1")
                states[backend] = .serving
            }
            for backend in Set(states.keys).subtracting(route.action.backends).sorted() {
                if frontend.transport != .tcp || states[backend] == .altered {
                    lines.append("-d \(name) -r \(backend)")
                    states[backend] = nil
                } else if states[backend] == .serving {
                    lines.append("-e \(name) -r \(backend) -m -w 0")
                    states[backend] = .draining
                }
            }
            servers[frontend] = states
        }
        return lines
    }

    package mutating func removeDrained() -> [String] {
        var lines: [String] = []
        for (frontend, states) in servers {
            for (backend, state) in states where state == .drained {
                lines.append("-d \(Self.name(frontend)) -r \(backend)")
                servers[frontend]?[backend] = nil
            }
        }
        return lines
    }

    private static func owns(_ target: AddressPort, _ host: HostTopology) -> Bool {
        if host.serviceRange.contains(target.address) { return host.ownsServiceRange }
        let isLocal: Bool =
            target.address == host.externalAddress
            || host.nodes.contains { $0.address == target.address }
        // Other programs' servers may lie in a wider range, so packet rules serve its node ports.
        let port = Int(target.port)
        return isLocal && host.nodePorts.contains(port) && ServiceDefaults.nodePorts.contains(port)
    }

    private static func name(_ frontend: Frontend) -> String {
        "--\(frontend.transport.rawValue)-service \(frontend.destination)"
    }

    private static func parse(_ text: String) -> AddressPort? {
        guard let port = UInt16(text.suffix(4), radix: 16) else { return nil }
        // IPv6 addresses are in brackets, IPv4 addresses in hexadecimal.
        if text.hasPrefix("[") {
            return IPAddress(String(text.dropFirst().dropLast(6))).map { AddressPort($0, port) }
        }
        guard text.utf8.count == 13, let address = UInt32(text.prefix(8), radix: 16) else {
            return nil
        }
        return AddressPort(IPAddress(v4: address), port)
    }
}
