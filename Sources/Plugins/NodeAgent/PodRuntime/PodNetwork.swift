package import AgentCore
package import Basics
import CMartlet
import CNode
import Glibc
import Host
import KernelState
import Kinds
package import PluginParameters

/// A node's bridge, and the addresses that the process runtime hands out.
///
/// The bridge has the first address of the node's pod range. Without root there is no bridge, and
/// the range is mapped into 127.64.0.0/10 at an offset chosen by the cluster's id.
package struct PodNetwork: Sendable {
    static let prefixLengths: ClosedRange<Int> = 16...30

    package let isIsolated: Bool
    package let range: IPNetwork
    /// Nil in an IPv4 cluster, and without root.
    package let ipv6Range: IPNetwork?
    package let bridge: String
    package let node: NodeNetwork
    /// The bridge that all nodes shared in release 0.1, and this node's links on it.
    private let legacy: (bridge: String, linkPrefix: String)
    private let base: UInt32
    private let hostMask: UInt32
    /// Offset of the address that was given out last; they go round.
    private var last: UInt32 = 1
    /// Pod uids by address.
    private var owners: [UInt32: String] = [:]

    package init(
        clusterID: String, nodeName: String, range wanted: IPNetwork?, isIsolated: Bool,
        node: NodeNetwork = NodeNetwork()
    ) throws(RuntimeError) {
        self.node = node
        ipv6Range = isIsolated ? node.ipv6Range : nil
        let hash: UInt64 = Self.hash(clusterID)
        let slot: UInt32 = Self.slot(nodeName)
        let offset = UInt32(hash & 0x3ff) << 12
        let fallback = IPAddress(v4: 0x0a40_0000 | offset | slot << 8)
        guard let range = wanted ?? IPNetwork(fallback, prefixLength: 24),
            let first = range.base.v4, Self.prefixLengths.contains(range.prefixLength)
        else { throw RuntimeError("NetworkNotReady", "the pod range must be IPv4, /16 to /30") }
        self.isIsolated = isIsolated
        self.range = range
        hostMask = UInt32(range.hostMask)
        base = isIsolated ? first : 0x7f40_0000 | ((first ^ offset) & 0x3f_ffff & ~hostMask)
        bridge = "mt" + Self.hexadecimal(Self.hash(clusterID + "/" + nodeName), digits: 8)
        let shared: String = "mt" + Self.hexadecimal(hash, digits: 6)
        legacy = (shared, shared + String(slot, radix: 16) + "-")
    }

    /// The range of IPv4, and that of IPv6 if there is one.
    package var ranges: [IPNetwork] { [range, ipv6Range].compactMap { $0 } }
    package var gateway: UInt32 { base | 1 }
    private var prefixLength: Int32 { Int32(range.prefixLength) }

    /// The same range with the node's second InternalIP.
    package var ipv6: (podRange: IPNetwork, address: IPAddress)? {
        guard let ipv6Range, let address = node.ipv6Address ?? ipv6Address(matching: gateway)
        else { return nil }
        return (ipv6Range, address)
    }

    /// The address with the same offset in the node's IPv6 range.
    package func ipv6Address(matching address: UInt32) -> IPAddress? {
        ipv6Range?.address(at: UInt128(address & hostMask))
    }

    /// Whether an earlier agent left the bridge with another range.
    package var hasMoved: Bool {
        let present: UInt32 = unsafe martlet_net_address(bridge)
        return isIsolated && present != 0 && present != gateway
    }

    /// Whether the bridge that pods need is gone, is down, or has lost its address.
    package var lacksBridge: Bool {
        unsafe isIsolated && node.cni == nil && (martlet_net_address(bridge) == 0 || isBridgeDown)
    }

    private var isBridgeDown: Bool { Self.link(bridge, lacks: UInt8(IFF_UP)) }

    /// False for a link that does not exist.
    private static func link(_ name: String, lacks flag: UInt8) -> Bool {
        var flags: Bytes = request(for: name)
        return control(SIOCGIFFLAGS, &flags) && flags[16] & flag == 0
    }

    /// A `struct ifreq`, which has the name first and the value at byte 16.
    private static func request(for name: String) -> Bytes {
        let start = Bytes(name.utf8.prefix(15))
        return start + Bytes(repeating: 0, count: 40 - start.count)
    }

    /// Returns whether the kernel has carried out the request.
    private static func control(_ code: Int32, _ request: inout Bytes) -> Bool {
        let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return unsafe ioctl(descriptor, UInt(code), &request) == 0
    }

    package func makeBridge() throws(RuntimeError) {
        guard isIsolated, node.cni == nil else { return }
        do {
            let code: Int32 = unsafe martlet_net_bridge(bridge, gateway, prefixLength)
            guard code == 0 else { throw KernelError(errnoText(code)) }
            KernelSettings.ignoreRouterAdvertisements(on: bridge)
            guard let ipv6Range, let own = ipv6Address(matching: gateway) else { return }
            KernelSettings.set("ipv6/conf/\(bridge)/accept_dad", to: "0")
            try VethPair.add(own, in: ipv6Range, to: bridge)
        } catch {
            throw RuntimeError("NetworkNotReady", "making the bridge \(bridge): \(error)")
        }
    }

    /// Connects the network namespace of a process to the bridge. Blocking.
    package func attach(_ pid: Int32, address: UInt32) throws {
        let pair = VethPair(hostEnd: linkName(address), namespace: Self.namespace(of: pid))
        // The kernel may not have removed the link of the address's last holder yet.
        unsafe martlet_net_delete(pair.hostEnd)
        let addresses: [IPAddress?] = [IPAddress(v4: address), ipv6Address(matching: address)]
        try connect(pair, addresses: zip(addresses.compactMap { $0 }, ranges).map { ($0, $1) })
        forgetNeighbours(addresses)
        Self.announce(in: pair.namespace, through: pair.hostEnd)
    }

    func connect(_ pair: VethPair, addresses: [(IPAddress, in: IPNetwork)]) throws {
        if lacksBridge { try makeBridge() }
        try pair.create(on: bridge, mtu: node.mtu, addresses: addresses)
    }

    /// Announces the addresses of a sandbox that the CNI plugins have just connected. Blocking.
    package func announce(sandbox id: String) {
        guard isIsolated, node.cni == nil, let found = Attachments(bridge: bridge).sandbox(id),
            let namespace: String = found.namespace
        else { return }
        Self.announce(in: namespace, through: found.link)
    }

    /// Makes a pod's kernel send a gratuitous ARP request and an unsolicited neighbour
    /// advertisement. Other pods would otherwise go on sending to the last holder of its addresses.
    /// If this fails, they find the pod once their entries have expired.
    private static func announce(in namespace: String, through hostEnd: String) {
        // The bridge forwards only after the kernel has noticed the carrier, within a second.
        let deadline: MonotonicTime = .now().advanced(milliseconds: 1_200)
        while link(hostEnd, lacks: UInt8(IFF_RUNNING)), MonotonicTime.now() < deadline {
            usleep(1_000)
        }
        try? inNamespace(namespace) {
            KernelSettings.set("ipv4/conf/eth0/arp_notify", to: "1")
            KernelSettings.set("ipv6/conf/eth0/ndisc_notify", to: "1")
            // Setting the same hardware address counts as a change, which the kernel announces.
            var address: Bytes = request(for: "eth0")
            if control(SIOCGIFHWADDR, &address) { _ = control(SIOCSIFHWADDR, &address) }
        }
    }

    static func namespace(of pid: Int32) -> String { "/proc/\(pid)/ns/net" }

    /// Runs `body` with this thread in the network namespace at `path`.
    static func inNamespace(_ path: String, _ body: () throws -> Void) throws {
        let other: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard other >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
        defer { close(other) }
        let own: Int32 = martlet_enter_network(other)
        guard own >= 0 else { throw KernelError("cannot enter \(path): \(errnoText(-own))") }
        defer { martlet_leave_network(own) }
        try body()
    }

    /// Call this when a pod has got the addresses. The host would otherwise go on sending to the
    /// hardware address of their last holder, for up to a minute.
    package func forgetNeighbours(_ addresses: [IPAddress?]) {
        guard isIsolated, node.cni == nil else { return }
        for case let bytes? in addresses.map({ $0?.bytes }) {
            unsafe martlet_forget_neighbour(bridge, bytes, UInt8(bytes.count))
        }
    }

    /// Removes host ends that no pod of `addresses` owns, and a legacy bridge without pods.
    package func removeLeftovers(keeping addresses: [UInt32]) {
        guard isIsolated else { return }
        let kept: [String] = addresses.map { linkName($0) }
        for name in Self.links(bridge + "-") + Self.links(legacy.linkPrefix)
        where !kept.contains(name) {
            unsafe martlet_net_delete(name)
        }
        if Self.links(legacy.bridge) == [legacy.bridge] { unsafe martlet_net_delete(legacy.bridge) }
    }

    package func removeBridge() {
        guard isIsolated else { return }
        unsafe martlet_net_delete(bridge)
        for family in IPFamily.allCases { try? hostPortTable(family).remove() }
    }

    /// The pod's previous address if it is still usable, else the one that was free the longest.
    package mutating func allocate(for uid: String, previous: UInt32?) -> UInt32? {
        if let previous, contains(previous), previous != gateway, owners[previous] ?? uid == uid {
            owners[previous] = uid
            return previous
        }
        for _ in 2..<hostMask {
            last = last + 1 >= hostMask ? 2 : last + 1
            guard owners[base | last] == nil else { continue }
            owners[base | last] = uid
            return base | last
        }
        return nil
    }

    /// Marks the address of a pod that was found. A running pod wins over a stopped one.
    package mutating func claim(_ address: UInt32, for uid: String, isRunning: Bool) {
        guard contains(address), isRunning || owners[address] == nil else { return }
        owners[address] = uid
        last = max(last, address & hostMask)
    }

    package mutating func release(_ address: UInt32, of uid: String) {
        if owners[address] == uid { owners[address] = nil }
    }

    package func linkName(_ address: UInt32) -> String {
        guard contains(address) else {
            return legacy.linkPrefix + Self.hexadecimal(UInt64(address), digits: 2)
        }
        return bridge + "-" + Self.hexadecimal(UInt64(address), digits: 4)
    }

    private func contains(_ address: UInt32) -> Bool { address & ~hostMask == base }

    static func links(_ prefix: String) -> [String] {
        var buffer = [CChar](repeating: 0, count: 65_536)
        guard unsafe martlet_net_list(prefix, &buffer, buffer.count) == 0 else { return [] }
        let bytes: Bytes = buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
    }

    /// The low digits of a number, at most 15.
    package static func hexadecimal(_ value: UInt64, digits: Int) -> String {
        String(String(value | 1 << 63, radix: 16).suffix(digits))
    }

    package static func text(_ address: UInt32) -> String {
        [24, 16, 8, 0].map { String(address >> UInt32($0) & 0xff) }.joined(separator: ".")
    }

    package static func parse(_ text: String) -> UInt32? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
            .compactMap { UInt8($0) }
        guard parts.count == 4 else { return nil }
        return parts.reduce(0) { $0 << 8 | UInt32($1) }
    }

    /// FNV-1a; only has to be the same in every process.
    static func hash(_ text: String) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in text.utf8 { hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01b3 }
        return hash ^ hash >> 32
    }

    /// The node's part of a cluster that has no range: by the number at the end of its name.
    static func slot(_ nodeName: String) -> UInt32 {
        let digits = String(nodeName.reversed().prefix { $0.isNumber }.reversed())
        if let number = UInt32(digits) { return number % 16 }
        return UInt32(hash(nodeName) % 16)
    }
}
