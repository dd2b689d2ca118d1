import Basics
import HostState
import Kinds

/// An nftables table that keeps every other NAT rule away from Martlet's own ports and servers.
///
/// The kernel translates a connection once, by the first rule that wants to. This table comes
/// first and translates to the same destination. That also overrides the rules of a host port,
/// and those that an earlier run has left, before any server has been reached.
public struct HostGuard: Sendable {
    private let table: String
    private let host: HostTopology

    public init(table: String, host: HostTopology) {
        self.table = "\(host.family.nft) \(table)-guard"
        self.host = host
    }

    /// Writes the table for the topology's served ports and these addresses of servers.
    public func install(servers: [AddressPort]) async throws(ProxyError) {
        try await install(servers: servers, pool: PoolUses())
    }

    private func install(servers: [AddressPort], pool: PoolUses) async throws(ProxyError) {
        try await run(script(servers: servers, pool: pool))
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
        rules += servers.filter { $0.address.family == host.family }.map {
            "\(target) \($0.address) tcp dport \($0.port) dnat to \($0)"
        }
        var lines: [String] = removal + ["table \(table) {"]
        for hook in ["prerouting", "output"] {
            lines += ["chain \(hook) {", "type nat hook \(hook) priority -150;"] + rules + ["}"]
        }
        return lines + inputChain(pool) + ["}"]
    }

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

    /// Writes the table again when the servers or the pool's addresses change or another program
    /// has removed it, until the task is cancelled.
    public func keep(pool: PoolAddresses, servers: () -> [AddressPort]) async {
        var installed: Set<AddressPort>?
        var excepted = PoolUses()
        var ruleset = RulesetWatch()
        let timer: Task<Void, Never> = Task {
            while (try? await Task.sleep(for: .seconds(5))) != nil {
                pool.wakeups.continuation.yield()
            }
        }
        defer { timer.cancel() }
        for await _ in pool.wakeups.stream {
            let wanted: [AddressPort] = servers().filter { $0.address.family == host.family }
            let pooled: PoolUses = pool.uses(in: host.family)
            if pooled != excepted { (installed, excepted) = (nil, pooled) }
            guard ruleset.isDue() || installed != Set(wanted) else { continue }
            let hasNoRules: Bool =
                wanted.isEmpty
                && host.servedPorts.allSatisfy { $0.address?.family == host.family.other }
            let listing: String = (try? await run(["list chain \(table) output"])) ?? ""
            let isIntact: Bool =
                listing.split(whereSeparator: \.isWhitespace).contains("dnat")
                || hasNoRules && !listing.isEmpty
            guard !isIntact || installed != Set(wanted) else { continue }
            let isDone: Bool = (try? await install(servers: wanted, pool: pooled)) != nil
            installed = isDone ? Set(wanted) : nil
        }
    }

    /// Succeeds also if there is no table.
    public func remove() async throws(ProxyError) { try await run(removal) }

    private var removal: [String] { ["add table \(table)", "delete table \(table)"] }

    @discardableResult
    private func run(_ lines: [String]) async throws(ProxyError) -> String {
        try await NetworkTool("nft", package: "nftables").run(["-f", "-"], input: lines)
    }
}
