import Basics
import CMartlet
import Documents
import Host

/// The address at which other hosts reach this one.
struct HostAddress {
    let address: IPAddress
    let mtu: Int64

    /// Nil if no interface has the address.
    init?(_ address: IPAddress) {
        let links: [JSON] = Self.query(["address", "show", "to", "\(address)/32"])
        guard let mtu = links.compactMap({ $0["mtu"]?.intValue }).first else { return nil }
        self.address = address
        self.mtu = mtu
    }

    /// The source of packets to the server, else to the default gateway, else the first address.
    static func detect(server: String?) -> HostAddress? {
        var targets: [String?] = [server]
        targets += query(["route", "show", "default"]).map { $0["gateway"]?.stringValue }
        var sources: [IPAddress] = []
        for target in targets.compactMap({ IPAddress($0 ?? "") }) {
            let route: JSON? = query(["route", "get", "\(target)"]).first
            if let source = IPAddress(route?["prefsrc"]?.stringValue ?? "") {
                sources.append(source)
            }
        }
        sources.append(IPAddress(v4: martlet_net_host_address()))
        return sources.first { !$0.isLoopback }.flatMap { HostAddress($0) }
    }

    private static func query(_ arguments: [String]) -> [JSON] {
        guard let ip = Subprocess.find("ip"),
            let result = try? Subprocess.runBlocking(ip, ["-4", "-json"] + arguments)
        else { return [] }
        return (try? JSON.parse(result.output))?.elements ?? []
    }
}
