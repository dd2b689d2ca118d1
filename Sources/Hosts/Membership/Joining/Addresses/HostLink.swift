package import Basics
import CMartlet
import Documents
import Host

/// One of the host's network interfaces.
package struct HostLink {
    let name: String
    package let mtu: Int64
    private let addresses: [JSON]

    /// The IPv6 addresses that other machines can rely on. A static /128 comes last, because it may
    /// be another program's virtual IP.
    package var ipv6Addresses: [IPAddress] {
        let passing: [String] = ["temporary", "deprecated", "dadfailed"]
        let usable: [JSON] = addresses.filter { entry in
            entry["family"] == "inet6" && entry["scope"] == "global"
                && passing.allSatisfy { entry[$0] != true }
        }
        func isSingle(_ entry: JSON) -> Bool {
            entry["prefixlen"]?.intValue == 128 && entry["dynamic"] != true
        }
        return (usable.filter { !isSingle($0) } + usable.filter(isSingle))
            .compactMap { IPAddress($0["local"]?.stringValue ?? "") }
    }

    /// Nil if no interface has the address.
    package static func holding(_ address: IPAddress) -> HostLink? {
        all().first { link in link.addresses.contains { $0["local"] == .string("\(address)") } }
    }

    /// That of the default route, or else of the first address outside loopback.
    package static func uplink() -> HostLink? {
        if let name = query(["route", "show", "default"]).first?["dev"]?.stringValue {
            return all().first { $0.name == name }
        }
        let first = IPAddress(v4: martlet_net_host_address())
        return first.isLoopback ? nil : holding(first)
    }

    private static func all() -> [HostLink] {
        query(["address", "show"]).compactMap { link in
            guard let name = link["ifname"]?.stringValue, let mtu = link["mtu"]?.intValue else {
                return nil
            }
            return HostLink(name: name, mtu: mtu, addresses: link["addr_info"]?.elements ?? [])
        }
    }

    /// What `ip` answers; nothing if it fails.
    static func query(_ arguments: [String]) -> [JSON] {
        guard let ip = HostProgram.find("ip"),
            let result = try? HostProgram.runBlocking(ip, ["-json"] + arguments)
        else { return [] }
        return (try? JSON.parse(result.output))?.elements ?? []
    }
}
