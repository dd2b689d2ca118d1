public import Basics
import Host
import NIOCore

/// The interface that carries the cluster's host address and the route to its Services.
///
/// Without that route a host with no default route could not send to a cluster IP at all. The
/// interface is a bridge without ports, because not every kernel has dummy devices.
public struct HostInterface: Sendable {
    public struct Route: Sendable {
        public let interface: String
        public let destination: IPNetwork

        public var belongsToCluster: Bool { interface.hasPrefix(HostTopology.interfacePrefix) }

        /// A wider route of the host, such as a VPN's 10.0.0.0/8, leaves room for the range.
        public func conflicts(with range: IPNetwork) -> Bool {
            destination.overlaps(range)
                && (belongsToCluster || destination.prefixLength >= range.prefixLength)
        }
    }

    public static var isSupported: Bool { Subprocess.find("ip") != nil }

    private let name: String
    private let ip: HostProgram

    public init(name: String) throws(ProxyError) {
        self.name = name
        ip = try HostProgram("ip", package: "iproute2")
    }

    /// The IPv4 routes of the main table, except default routes.
    public static func routes() -> [Route] {
        (Files.readText("/proc/net/route") ?? "").split(separator: "\n").compactMap { line in
            let fields: [Substring] = line.split(whereSeparator: \.isWhitespace)
            guard fields.count > 7, let base = UInt32(fields[1], radix: 16),
                let length = UInt32(fields[7], radix: 16)?.nonzeroBitCount, length > 1,
                let range = IPNetwork(IPAddress(v4: UInt32(bigEndian: base)), prefixLength: length)
            else { return nil }
            return Route(interface: String(fields[0]), destination: range)
        }
    }

    /// The host's addresses in these ranges, except on loopback and the clusters' interfaces.
    static func addresses(in ranges: [IPNetwork]) -> [IPAddress] {
        guard !ranges.isEmpty else { return [] }
        let devices: [NIONetworkDevice] = (try? System.enumerateDevices()) ?? []
        return devices.filter { !$0.name.hasPrefix(HostTopology.interfacePrefix) }
            .compactMap { $0.address?.ipAddress.flatMap(IPAddress.init(routable:)) }
            .filter { address in ranges.contains { $0.contains(address) } }
    }

    /// Creates the interface, turns on forwarding, and records in `host` what the kernel allows.
    public func create(for host: inout HostTopology) async throws(ProxyError) {
        // This fails when the interface has survived a crash. Any other cause shows just below.
        _ = try? await ip.run(["link", "add", name, "type", "bridge"])
        var commands: [String] = [
            "address replace \(host.hostAddress)/32 dev \(name)", "link set \(name) up",
        ]
        let source: IPAddress = host.sourceAddress ?? host.hostAddress
        if !host.hasForeignPodInterfaces {
            // Packets for unassigned pod addresses must not follow the default route.
            commands.append("route replace \(host.clusterRange) dev \(name) src \(source)")
        }
        try await ip.run(["-batch", "-"], input: commands)
        let range: IPNetwork = host.serviceRange
        let isShared: Bool = Self.routes().contains {
            $0.interface != name && $0.conflicts(with: range)
        }
        if !isShared {
            _ = try? await ip.run(
                ["route", "add", "\(range)", "dev", name, "src", "\(source)"])
        }
        host.ownsServiceRange = Self.routes().contains {
            $0.interface == name && $0.destination == range
        }
        guard Self.enable("ipv4/ip_forward") else {
            throw ProxyError("cannot set net.ipv4.ip_forward to 1")
        }
        if !Files.exists("/proc/sys/net/bridge") {
            _ = try? await HostProgram("modprobe", package: "kmod").run(["br_netfilter"])
        }
        host.filtersBridges = Self.enable("bridge/bridge-nf-call-iptables")
    }

    public func remove() async throws(ProxyError) { try await ip.run(["link", "delete", name]) }

    private static func enable(_ setting: String) -> Bool {
        let path: String = "/proc/sys/net/" + setting
        if Files.readText(path) != "1\n" { try? Files.write(Bytes("1\n".utf8), to: path) }
        return Files.readText(path) == "1\n"
    }
}
