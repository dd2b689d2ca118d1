package import Basics
import Glibc
import Host
import Kinds

/// The table that serves a node's host ports of one family.
package struct HostPorts: Sendable {
    /// Whether the host has `nft`, and its kernel has nftables.
    package static var isSupported: Bool {
        HostProgram.find("nft") != nil && NftMessage.currentGeneration() != nil
    }

    private let table: NftTable
    private let pods: IPNetwork
    private let bridge: String
    private let usesPortmap: Bool
    /// The host's, while no change of them has been reported.
    private var addresses: [IPAddress]?
    /// What the table was last written for.
    private var served: [PortMapping] = []

    package init(
        table: TableName, pods: IPNetwork, bridge: String, usesPortmap: Bool,
        kernel: KernelReconciler
    ) {
        self.table = NftTable(table, kernel: kernel)
        self.pods = pods
        self.bridge = bridge
        self.usesPortmap = usesPortmap
    }

    /// Makes the table serve exactly these mappings. After a failure it serves no others.
    package mutating func serve(_ mappings: [PortMapping], _ pass: KernelReconciler.Pass)
        async throws
    {
        if pass.topics.contains(.routing) { addresses = nil }
        if addresses == nil, !mappings.isEmpty {
            addresses = try await onThread { try RoutingState.read(neighbours: false) }
                .addresses.map(\.address)
        }
        let script: [String]? = PortMapping.script(
            mappings, table: table.name, pods: pods, hostAddresses: addresses ?? [])
        let writes: Int = await table.writes
        if script == nil { routeLoopback(false) }
        do { try await table.hold(script, isPoll: pass.isPoll) } catch {
            let isIntact: Bool = await table.isIntact()
            if !isIntact || !served.allSatisfy({ mappings.contains($0) }) {
                routeLoopback(false)
                try await table.remove()
            }
            throw error
        }
        served = mappings
        if script != nil { routeLoopback(true) }
        if await table.writes != writes { try await forgetMisledFlows(mappings) }
        if pass.isPoll || pass.topics.contains(.rules) {
            try await onThread { [own = table.name] in try Self.removeStrays(beside: own) }
        }
    }

    /// Clients on loopback need `route_localnet`, which is safe only beside the table's guard. The
    /// plugin `portmap` sets it too, possibly for ports that are not known here.
    private func routeLoopback(_ isOn: Bool) {
        guard pods.family == .ipv4, isOn || !usesPortmap else { return }
        KernelSettings.set("ipv4/conf/\(bridge)/route_localnet", to: isOn ? "1" : "0")
    }

    /// A saved ruleset can bring back the table of an earlier cluster, whose bridge is gone. Its
    /// ports would lead to the pods that now have those addresses.
    private static func removeStrays(beside own: TableName) throws {
        for other in try own.siblings() where other != own {
            let parts: [Substring] = other.name.split(separator: "-")
            guard parts.count == 3, parts[0] == "martlet",
                parts[2] == "ports", isFormerBridge(String(parts[1]))
            else { continue }
            // Another node's agent may have been first.
            try? other.remove()
        }
    }

    /// Whether this is the name of a node's bridge that no longer exists.
    static func isFormerBridge(_ name: String) -> Bool {
        guard name.hasPrefix("mt"), name.count == 10, name.dropFirst(2).allSatisfy(\.isHexDigit)
        else { return false }
        // A process that is out of descriptors also gets 0.
        return unsafe if_nametoindex(name) == 0 && errno == ENODEV
    }

    /// Rules see only the first packet of a flow, and a UDP client may never start another.
    private func forgetMisledFlows(_ mappings: [PortMapping]) async throws(KernelError) {
        let own: [PortMapping] = mappings.filter { $0.transport == "udp" && pods.contains($0.pod) }
        guard !own.isEmpty, let addresses else { return }
        try await UDPFlows.delete(pods.family) { frontend, backend in
            let mapping: PortMapping? = own.first {
                $0.hostPort == frontend.port
                    && $0.hostAddress ?? frontend.address == frontend.address
            }
            guard let mapping, addresses.contains(frontend.address) else { return false }
            return backend != (mapping.pod, mapping.podPort)
        }
    }
}
