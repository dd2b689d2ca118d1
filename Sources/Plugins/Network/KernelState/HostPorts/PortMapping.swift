package import Basics
package import Documents
import Kinds
import PluginParameters

/// A port of the host that leads to a pod. Pure.
package struct PortMapping: Sendable, Equatable {
    /// The bit that the CNI plugin `portmap` uses for the same purpose.
    private static let masqueradeMark: String = "0x2000"

    let transport: String
    let hostPort: UInt16
    /// Nil for all addresses of the host.
    let hostAddress: IPAddress?
    let pod: IPAddress
    let podPort: UInt16

    /// The mappings of all families in the file that a runtime keeps of a sandbox's network.
    package static func all(inCNIRecord json: JSON) -> [PortMapping] {
        let pods: [IPAddress] = (json.path("result", "ips")?.arrayValue ?? []).compactMap { entry in
            entry["address"]?.stringValue.flatMap { IPAddress(String($0.prefix { $0 != "/" })) }
        }
        let entries: [JSON] = json.path("capabilityArgs", "portMappings")?.arrayValue ?? []
        return entries.flatMap { entry in pods.compactMap { PortMapping(entry, pod: $0) } }
    }

    private init?(_ entry: JSON, pod: IPAddress) {
        // containerd starts the names with a capital.
        func field(_ name: String) -> JSON? {
            entry[name] ?? entry[name.prefix(1).uppercased() + name.dropFirst()]
        }
        func port(_ name: String) -> UInt16? {
            field(name)?.intValue.flatMap { UInt16(exactly: $0) }
        }
        let text: String = field("hostIP")?.stringValue ?? ""
        guard let transport = field("protocol")?.stringValue?.lowercased(),
            ["tcp", "udp", "sctp"].contains(transport), let hostPort = port("hostPort"),
            let podPort = port("containerPort"), hostPort > 0,
            text.isEmpty || IPAddress(text)?.family == pod.family
        else { return nil }
        (self.transport, self.hostPort, self.pod, self.podPort) = (
            transport, hostPort, pod, podPort
        )
        hostAddress = IPAddress(text).flatMap { $0.value == 0 ? nil : $0 }
    }

    /// A chain that drops what arrives on the pods' bridges from or for 127.0.0.0/8, and on any
    /// link from another address for it. The kernel does so by itself, but only after NAT, and not
    /// with `route_localnet`. This comes before NAT, so the answers to a host port's clients on
    /// loopback pass.
    package static let loopbackGuard: [String] =
        ["chain localnet {", "type filter hook prerouting priority -300;"]
        + ["saddr", "daddr"].map {
            "ip \($0) 127.0.0.0/8 iifname \"\(NetworkConstants.interfacePrefix)*\" drop"
        } + ["ip daddr 127.0.0.0/8 ip saddr != 127.0.0.0/8 iifname != \"lo\" drop", "}"]

    /// The input for `nft` that serves the mappings into `pods` at the host's addresses. Nil if
    /// there is nothing to serve.
    ///
    /// It lists the addresses, because with IPVS the kernel also takes cluster IPs for local.
    package static func script(
        _ mappings: [PortMapping], table: TableName, pods: IPNetwork, hostAddresses: [IPAddress]
    ) -> [String]? {
        let ip: String = pods.family.nft
        let loopback: [String] = pods.family == .ipv4 ? ["127.0.0.0/8"] : []
        // IPv4 forwards what comes to a link-local address, whereas IPv6 does not.
        let usable: [IPAddress] = hostAddresses.filter { address in
            IPAddress(routable: "\(address)", pods.family) != nil
                || (pods.family == .ipv4 && address.description.hasPrefix("169.254."))
        }
        let own: [String] = Set(usable).sorted().map(\.description) + loopback
        // The answers to these clients would not pass the host's rules otherwise.
        let near: [String] = [pods.description] + loopback
        var rules: [String] = []
        for one in mappings where pods.contains(one.pod) {
            let address: String = one.hostAddress.map { "\(ip) daddr \($0) " } ?? ""
            let match: String = address + "\(one.transport) dport \(one.hostPort)"
            rules += near.map {
                "\(match) \(ip) saddr \($0) meta mark set meta mark | \(masqueradeMark)"
            }
            let target: String = one.pod.isIPv6 ? "[\(one.pod)]" : "\(one.pod)"
            rules.append("\(match) dnat to \(target):\(one.podPort)")
        }
        guard !rules.isEmpty, !own.isEmpty else { return nil }
        var lines: [String] = table.removal + ["table \(table) {", "chain ports {"] + rules + ["}"]
        // This comes after the guard and the pool's Services, and before the rules of `portmap`.
        for hook in ["prerouting", "output"] {
            lines += [
                "chain \(hook) {", "type nat hook \(hook) priority -105;",
                "\(ip) daddr { \(own.joined(separator: ", ")) } jump ports", "}",
            ]
        }
        if pods.family == .ipv4 { lines += loopbackGuard }
        return lines + [
            "chain postrouting {", "type nat hook postrouting priority 100;",
            "meta mark & \(masqueradeMark) != 0 \(ip) daddr \(pods) masquerade", "}", "}",
        ]
    }
}
