import CRI
import Glibc
import Host
import HostFiles
import Isolation
import KernelState
import PluginParameters
import ServiceProxy

/// One thing that a host needs.
package struct HostCheck {
    package let name: String
    package let problem: String?
    package var isRequired: Bool = true

    package static func all(needsContainerd: Bool, dataDirectory: String) -> [HostCheck] {
        let isRoot: Bool = NetworkSettings.isPrivileged
        let scope = "a server or an agent needs it; these checks are for a cluster without root"
        var checks: [HostCheck] = [
            HostCheck(name: "root", problem: isRoot ? nil : scope, isRequired: !needsContainerd)
        ]
        checks += HostNeeds.examine().map { HostCheck(name: $0.name, problem: $0.problem) }
        guard isRoot else {
            return checks
                + IsolationNeeds().examine().map { HostCheck(name: $0.name, problem: $0.problem) }
        }
        if needsContainerd {
            let obstacle: String? = Containerd.obstacle()
            checks.append(HostCheck(name: "containerd", problem: obstacle))
            if obstacle == nil { checks.append(sandbox(dataDirectory: dataDirectory)) }
            checks += installedRuntimes()
        }
        checks += [
            kernel("bridge and veth", "ip link add br0 type bridge && ip link add type veth"),
            kernel("VXLAN", "ip link add vx0 type vxlan id 1 dstport 8472"),
            kernel("nftables NAT", "nft 'add table t; add chain t c; add rule t c masquerade'"),
            kernel("overlayfs", "grep -qw overlay /proc/filesystems || modprobe -n overlay"),
            kernel("br_netfilter", "test -d /proc/sys/net/bridge || modprobe -n br_netfilter"),
        ]
        var ipvs: String?
        do { try ProxyMode.ipvs.checkHost() } catch { ipvs = error.description }
        checks.append(HostCheck(name: "--proxy-mode ipvs", problem: ipvs, isRequired: false))
        let drops: Bool = shell("iptables -S FORWARD | grep -qx -e '-P FORWARD DROP'") == nil
        let advice: String =
            "the policy of iptables' FORWARD chain is DROP; Martlet adds rules for its pods"
        checks.append(
            HostCheck(name: "forwarding", problem: drops ? advice : nil, isRequired: false))
        return checks
            + [80, 443, 2379, 2380, 6443, 10_250].map {
                HostCheck(
                    name: "port \($0)", problem: whyPortIsTaken($0, of: "0.0.0.0"),
                    isRequired: false)
            }
    }

    /// Tries the feature in a network namespace that ends with the script.
    private static func kernel(_ name: String, _ script: String) -> HostCheck {
        HostCheck(name: name, problem: shell(script, prefix: ["unshare", "--net"]))
    }

    /// Nil if the script succeeds.
    static func shell(_ script: String, prefix: [String] = [], arguments: [String] = []) -> String?
    {
        let own: String = unsafe getenv("PATH").map { unsafe String(cString: $0) + ":" } ?? ""
        let path: String = "PATH=\(own)/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        let result: HostProgram.Result? = try? HostProgram.runBlocking(
            "/usr/bin/env", [path] + prefix + ["sh", "-c", script] + arguments)
        guard result?.status != 0 else { return nil }
        return String(result?.errorText.split(separator: "\n").first ?? "not available")
    }
}
