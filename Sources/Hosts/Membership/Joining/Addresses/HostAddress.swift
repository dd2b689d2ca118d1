package import Basics
import CMartlet
import Documents
import Glibc
import Host
import HostFiles

/// The address at which other hosts reach this one.
package struct HostAddress {
    let address: IPAddress
    let mtu: Int64
    let interface: String
    let prefixLength: Int64?

    /// Nil if no interface has the address.
    package init?(_ address: IPAddress) {
        let links: [JSON] = Self.query(["address", "show", "to", "\(address)/32"])
        guard let link = links.first(where: { $0["mtu"] != nil }), let mtu = link["mtu"]?.intValue
        else { return nil }
        self.address = address
        self.mtu = mtu
        interface = link["ifname"]?.stringValue ?? ""
        prefixLength = link["addr_info"]?.elements.compactMap { $0["prefixlen"]?.intValue }.first
    }

    /// The global addresses of an interface. Those that Martlet only announces are marked as
    /// deprecated, and are left out.
    static func candidates(on interface: String) -> [AddressSuccession.Candidate] {
        query(["address", "show", "dev", interface, "scope", "global"])
            .flatMap { $0["addr_info"]?.elements ?? [] }.filter { $0["deprecated"] != true }
            .compactMap { (entry: JSON) -> AddressSuccession.Candidate? in
                guard let address = IPAddress(entry["local"]?.stringValue ?? ""),
                    let length: Int64 = entry["prefixlen"]?.intValue
                else { return nil }
                // A point-to-point link's own address is always a /32.
                return AddressSuccession.Candidate(
                    address, prefixLength: length,
                    isDynamic: entry["dynamic"] == true || entry["address"] != nil)
            }
    }

    /// The interface's address that replaces a lost one. Throws with the remedy if there is none.
    static func successor(on interface: String, by rule: AddressSuccession) throws(HostError)
        -> HostAddress
    {
        let all: [AddressSuccession.Candidate] = candidates(on: interface)
        if let found = rule.successor(among: all).flatMap({ HostAddress($0) }) { return found }
        guard !all.isEmpty else {
            throw HostError("\(interface) has no IPv4 address; to use another, pass --node-ip")
        }
        let list: String = all.map(\.address.description).joined(separator: ", ")
        throw HostError(
            "\(interface) has only \(list), which may be another program's virtual IP; to use it"
                + " anyway, pass --node-ip")
    }

    /// Makes this the host's address, and notes what `AddressSuccession` needs once it is lost.
    func record(in host: inout HostSettings) {
        host.identity.address = address
        (host.mtu, host.interface, host.prefixLength) = (mtu, interface, prefixLength)
        host.otherAddresses = Self.candidates(on: interface).map(\.address).filter { $0 != address }
    }

    static func exists(interface: String) -> Bool { unsafe if_nametoindex(interface) != 0 }

    /// The addresses of all interfaces, or nil if they cannot be read. It runs no program, so it
    /// can be asked often.
    static func assigned() -> Set<IPAddress>? {
        var all: Set<IPAddress> = []
        var list: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&list) == 0 else { return nil }
        defer { unsafe freeifaddrs(list) }
        var next = unsafe list
        while let entry = unsafe next?.pointee {
            unsafe next = entry.ifa_next
            guard let found = unsafe entry.ifa_addr, unsafe found.pointee.sa_family == AF_INET
            else { continue }
            let own = unsafe UnsafeRawPointer(found).loadUnaligned(as: sockaddr_in.self)
            all.insert(IPAddress(v4: own.sin_addr.s_addr.bigEndian))
        }
        return all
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
        HostLink.query(["-4"] + arguments)
    }
}
