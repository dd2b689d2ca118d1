import Basics
import Host
package import Kinds
import PluginParameters

/// Files under `/proc/sys/net`. All that are written here belong to the network namespace.
package enum KernelSettings {
    /// Whether new interfaces can have IPv6 addresses.
    package static var hasIPv6: Bool { read("ipv6/conf/default/disable_ipv6") == "0" }

    /// Gives connection tracking kube-proxy's time-outs, where they are at the kernel's defaults.
    ///
    /// An idle connection is forgotten after a day instead of five. A half-closed one keeps its
    /// translation for an hour instead of a minute.
    package static func setConnectionTimeouts() throws(KernelError) {
        for (state, standard, wanted) in [
            ("established", "432000", "86400"), ("close_wait", "60", "3600"),
        ] {
            let setting: String = "netfilter/nf_conntrack_tcp_timeout_" + state
            guard read(setting) == standard, !set(setting, to: wanted) else { continue }
            throw KernelError("cannot set net.netfilter.nf_conntrack_tcp_timeout_\(state)")
        }
    }

    /// Turns forwarding on, also where it was turned off for one of these links alone.
    package static func enableForwarding(_ family: IPFamily, on links: [String] = [])
        throws(KernelError)
    {
        let setting: String = family == .ipv4 ? "ipv4/ip_forward" : "ipv6/conf/all/forwarding"
        if family == .ipv6, read(setting) == "0" {
            // A router ignores advertisements at level 1, and would lose its default route.
            for name in Files.kernelEntries("/proc/sys/net/ipv6/conf")
            where !["all", "default", "lo"].contains(name)
                && !name.hasPrefix(NetworkConstants.interfacePrefix) && !name.hasPrefix("veth")
                && read("ipv6/conf/\(name)/accept_ra") == "1"
            {
                set("ipv6/conf/\(name)/accept_ra", to: "2")
            }
        }
        try enable(setting)
        // A link may be gone by now.
        for link in links where family == .ipv4 { set("ipv4/conf/\(link)/forwarding", to: "1") }
    }

    /// Keeps pods from giving the host IPv6 addresses and routes, also in an IPv4 cluster. It does
    /// nothing if the link is gone or has no IPv6.
    package static func ignoreRouterAdvertisements(on link: String) {
        set("ipv6/conf/\(link)/accept_ra", to: "0")
    }

    /// Sets it to 1 unless it is, or throws.
    package static func enable(_ setting: String) throws(KernelError) {
        guard set(setting, to: "1") else {
            throw KernelError("cannot set net.\(String(setting.map { $0 == "/" ? "." : $0 })) to 1")
        }
    }

    /// Returns whether the setting has the value afterwards.
    @discardableResult
    package static func set(_ setting: String, to value: String) -> Bool {
        if read(setting) != value {
            try? Files.write(Bytes("\(value)\n".utf8), to: "/proc/sys/net/" + setting)
        }
        return read(setting) == value
    }

    private static func read(_ setting: String) -> String? {
        Files.kernelText("/proc/sys/net/" + setting).map { String($0.prefix { $0 != "\n" }) }
    }
}
