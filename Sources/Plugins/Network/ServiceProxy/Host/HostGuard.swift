import Basics
import HostState
package import KernelState
import Kinds

/// An nftables table that keeps every other NAT rule away from Martlet's own ports and servers.
///
/// The kernel translates a connection once, by the first rule that wants to. This table comes
/// first and translates to the same destination. That also overrides the rules of a host port,
/// and those that an earlier run has left, before any server has been reached.
package struct HostGuard: Sendable {
    private let table: NftTable
    private let host: HostTopology
    private let kernel: KernelReconciler

    package init(table: String, host: HostTopology, kernel: KernelReconciler) {
        self.table = NftTable(TableName(host.family, table + "-guard"), kernel: kernel)
        self.host = host
        self.kernel = kernel
    }

    /// Writes the table for the topology's served ports and these addresses of servers.
    package func install(servers: [AddressPort]) async throws(KernelError) {
        try await table.hold(script(servers: servers, pool: PoolUses()), isPoll: false)
    }

    /// The input for `nft` that replaces the table.
    package func script(servers: [AddressPort], pool: PoolUses) -> [String] {
        let target: String = host.family.nft + " daddr"
        let ports: [HostPort] = host.servedPorts.filter { $0.address?.family != host.family.other }
        var rules: [String] = natRules(pool)
        rules += ports.map { port in
            let local: String = "fib daddr type local \(target) != \(host.serviceRange)"
            let address: String = port.address.map { "\(target) \($0)" } ?? local
            let transport: String = port.isUDP ? "udp" : "tcp"
            return "\(transport) dport \(port.number) \(address) dnat to :\(port.number)"
        }
        rules += Set(servers).sorted().filter { $0.address.family == host.family }.map {
            "\(target) \($0.address) tcp dport \($0.port) dnat to \($0)"
        }
        var lines: [String] = table.name.removal + ["table \(table.name) {"]
        for hook in ["prerouting", "output"] {
            lines += ["chain \(hook) {", "type nat hook \(hook) priority -150;"] + rules + ["}"]
        }
        return lines + inputChain(pool) + loopbackChain + ["}"]
    }

    /// The CNI plugin `portmap` turns `route_localnet` on, and relies on the kubelet for this rule.
    private var loopbackChain: [String] { host.family == .ipv4 ? PortMapping.loopbackGuard : [] }

    /// A Service may use any port of its address from the pool, also on the host that has it. No
    /// pod's host port takes the other connections to such an address.
    private func natRules(_ pool: PoolUses) -> [String] {
        var rules: [String] = []
        if !pool.exempt.isEmpty { rules.append("\(match(pool.exempt)) return") }
        if !pool.servicePorts.isEmpty { rules.append("\(match(pool.servicePorts)) return") }
        if !pool.guarded.isEmpty {
            rules.append("\(match(pool.guarded)) dnat to \(host.family.nft) daddr")
        }
        return rules
    }

    /// Keeps programs that listen on all addresses from answering at those of the pool. A Service's
    /// packets have another destination by then, or IPVS has taken them.
    private func inputChain(_ pool: PoolUses) -> [String] {
        guard !pool.guarded.isEmpty else { return [] }
        var rules: [String] = ["ct state != new return"]
        if !pool.listeners.isEmpty { rules.append("\(match(pool.listeners)) return") }
        rules += [
            "\(match(pool.guarded)) meta l4proto tcp reject with tcp reset",
            "\(match(pool.guarded)) meta l4proto { udp, sctp } reject",
        ]
        return ["chain input {", "type filter hook input priority 200;"] + rules + ["}"]
    }

    private func match(_ frontends: Set<Frontend>) -> String {
        let list: [String] = frontends.map {
            "\($0.destination.address) . \($0.transport.rawValue) . \($0.destination.port)"
        }
        let key: String = "\(host.family.nft) daddr . meta l4proto . th dport"
        return "\(key) { \(list.sorted().joined(separator: ", ")) }"
    }

    private func match(_ addresses: Set<IPAddress>) -> String {
        let list: String = addresses.sorted().map(\.description).joined(separator: ", ")
        return "\(host.family.nft) daddr { \(list) }"
    }

    /// Keeps the table in step with the servers and the pool, until the task is cancelled.
    package func keep(pool: PoolAddresses, servers: () -> [AddressPort]) async {
        let name: String = "the guard of the host's \(host.family.rawValue) ports"
        await kernel.keep(name, watching: [.rules], wakeup: pool.wakeup) { pass in
            try await table.hold(
                script(servers: servers(), pool: pool.uses(in: host.family)), isPoll: pass.isPoll)
        }
    }

    /// Succeeds also if there is no table.
    package func remove() async throws(KernelError) { try await table.remove() }
}
