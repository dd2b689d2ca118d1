import Basics
import Host
import HostFiles
import HostPlan

extension Enrollment {
    /// Checks the host against the cluster's IPv6 ranges, and chooses its second address.
    mutating func checkIPv6() throws(HostError) {
        try network.adoptIPv6(options.kubernetes.network, mayAdd: false)
        try network.checkIPv6(options.kubernetes.network, isUsable: NetworkSettings.isIPv6Usable)
        guard network.ipv6 != nil else {
            guard let given = options.ipv6Address else { return }
            throw HostError("--node-ip \(given): the cluster uses only IPv4")
        }
        host.ipv6Address = try ipv6Address()
        guard let address = host.ipv6Address else { return }
        for (flag, range) in network.rangesByFlag where range.contains(address) {
            throw HostError("\(flag) \(range) overlaps the node address \(address)")
        }
    }

    /// The given one, the remembered one, or the first beside the node's IPv4 address.
    private func ipv6Address() throws(HostError) -> IPAddress? {
        if let given = options.ipv6Address {
            guard HostLink.holding(given) != nil else {
                throw HostError("--node-ip \(given) is not an address of this host")
            }
            return given
        }
        if let remembered = host.ipv6Address, HostLink.holding(remembered) != nil {
            return remembered
        }
        return HostLink.holding(host.identity.address)?.ipv6Addresses.first
    }
}
