import AddressRecords
import Basics
import KernelState
import Kinds
import Objects
import Reconciling
import Views

/// The addresses of one family from which the hosts' ingress proxies reach pods.
///
/// Probes and masqueraded clients come from the same addresses, so rules also ask for the proxy's
/// hop limit. See docs/internals/network.md.
struct ProxySources {
    private struct Host: Equatable {
        /// Of its tunnel device and its bridge.
        let inPodRange: [IPAddress]
        let ofNode: [IPAddress]
    }

    /// The nftables set that holds `all`.
    static let set: String = "proxies"

    private let family: IPFamily
    private let usesNodeAddresses: Bool
    private var hosts: [String: Host] = [:]

    /// `usesNodeAddresses` tells that hosts reach each other's pods without a tunnel of Martlet's.
    init(family: IPFamily, usesNodeAddresses: Bool) {
        self.family = family
        self.usesNodeAddresses = usesNodeAddresses
    }

    var isEmpty: Bool { hosts.isEmpty }
    var all: Set<IPAddress> { Set(hosts.values.flatMap { $0.inPodRange + $0.ofNode }) }

    /// Matches the packets of this host's proxy, and ends in a space.
    static func localMatch(_ family: IPFamily) -> String {
        "\(hopLimit(family)) \(IngressIdentity.hopLimit) fib saddr type local "
    }

    /// The same for the proxies of other hosts, whose packets this host has forwarded once.
    static func remoteMatch(_ family: IPFamily) -> String {
        "\(hopLimit(family)) \(IngressIdentity.hopLimit - 1) \(family.nft) saddr @\(set) "
    }

    /// The table by which a server that relays between WireGuard peers costs the proxy no hop. It
    /// is apart from the policies, because a user namespace may be forbidden to rewrite packets.
    static func relayScript(_ table: TableName, _ family: IPFamily, proxies: Set<IPAddress>)
        -> [String]
    {
        let list: String = proxies.sorted().map(\.description).joined(separator: ", ")
        return table.removal + [
            "table \(table) {", "set \(set) { type \(family.nftType); elements = { \(list) }; }",
            "chain postrouting {", "type filter hook postrouting priority 2;",
            "\(remoteMatch(family))oifname \"\(HostTopology.interfacePrefix)w*\" "
                + "\(hopLimit(family)) set \(IngressIdentity.hopLimit)",
            "}", "}",
        ]
    }

    /// Whether the proxy of any host sends from an address in the block.
    func overlap(_ block: AddressBlock) -> Bool {
        hosts.values.contains {
            $0.inPodRange.contains(where: block.contains)
                || usesNodeAddresses && $0.ofNode.contains(where: block.contains)
        }
    }

    /// Takes a change of a Node. Returns whether an address has changed.
    mutating func apply(_ change: Change) -> Bool {
        let new = change.new.map { host(CoreV1.Node($0)) }
        defer { hosts[change.latest.name] = new }
        return hosts[change.latest.name] != new
    }

    private func host(_ node: CoreV1.Node) -> Host {
        let range = ([node.spec.podCIDR] + node.spec.podCIDRs).compactMap { IPNetwork($0) }
            .first { $0.family == family }
        let own = node.status.addresses.filter { $0.type == "InternalIP" }
            .compactMap { IPAddress(routable: $0.address, family) }
        return Host(
            inPodRange: [0, 1].compactMap { range?.address(at: $0) }, ofNode: Array(own.prefix(1)))
    }

    private static func hopLimit(_ family: IPFamily) -> String {
        family == .ipv4 ? "ip ttl" : "ip6 hoplimit"
    }
}
