package import Basics
package import PluginParameters

/// What the pods of a local cluster know of their machine, so that a name means the same for both.
package struct MachineNames: Sendable {
    /// The stub of systemd-resolved.
    static let stub: IPAddress = IPAddress(v4: 0x7f00_0035)

    /// Where pods reach the machine.
    let machine: IPAddress
    /// Where they reach the ingress, which all names below `localhost` stand for.
    let ingress: IPAddress?

    package init(machine: IPAddress, ingress: IPAddress?) {
        (self.machine, self.ingress) = (machine, ingress)
    }

    /// The servers that the machine's own programs ask, given a way to read its files.
    ///
    /// Only the stub of systemd-resolved knows which domains belong to a VPN. It refuses most names
    /// under `.local`, so those go on to the servers behind it.
    package static func upstreams(read: (String) -> String?) -> [DNSUpstream] {
        let named: [String] = ResolverConfiguration(read(ResolverConfiguration.path) ?? "")
            .nameservers
        let behind: [String] = ResolverConfiguration.behindStub(read: read).nameservers
        let local: [String] = behind == named ? [] : (named + behind).map { "local=" + $0 }
        return (named + local).compactMap { DNSUpstream(flag: $0) }
    }

    /// The records for the machine's `/etc/hosts`. Its loopback addresses become `machine`.
    func records(ofHostsFile text: String, outside domain: String) -> [DNSRecord] {
        DNSRecord.all(inHostsFile: text, ttl: ClusterZone.ttl) { listed, name in
            guard listed.value != 0, !Self.isReserved(name, domain) else { return nil }
            return listed.isLoopback ? machine : listed
        }
    }

    /// The records of a lower-case name below `localhost`; nil for any other name.
    func records(of name: DNSName, labels: [String]) -> [DNSRecord]? {
        guard let ingress, labels.count > 1, labels.last == "localhost" else { return nil }
        return [DNSRecord(name, .a, ttl: ClusterZone.ttl, data: ingress.bytes)]
    }

    /// Whether the name is the cluster's, or means a pod's own loopback.
    private static func isReserved(_ name: String, _ domain: String) -> Bool {
        let labels: [Substring] = name.split(separator: ".")
        let whole: String = "." + labels.joined(separator: ".")
        return labels.first?.hasPrefix("localhost") == true || name.hasPrefix("ip6-")
            || [domain, "localhost", OwnNamespaces.hostName].contains {
                whole.hasSuffix("." + $0)
            }
    }
}
