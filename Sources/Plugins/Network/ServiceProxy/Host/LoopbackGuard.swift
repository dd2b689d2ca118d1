import Basics
package import KernelState
import Kinds
import PluginParameters

/// Keeps pods and other machines away from 127.0.0.0/8 on a host without nftables.
///
/// There the CNI plugin `portmap` serves host ports. It turns `route_localnet` on for good, and
/// relies on the kubelet for such rules. They are in `mangle`, which comes before NAT, so the
/// answers to a host port's clients on loopback pass.
package struct LoopbackGuard: Sendable {
    private static let name: String = "the guard of the host's loopback"
    private static let table: [String] = NetworkTool.lockWait + ["-t", "mangle"]

    private let comment: String

    /// Nil for IPv6, which has no such setting.
    package init?(table: String, host: HostTopology) {
        guard host.family == .ipv4 else { return nil }
        comment = table + "-loopback"
    }

    /// Puts the rules right, and returns whether any changed. Does nothing on a host without
    /// iptables, where `portmap` cannot work either.
    @discardableResult
    package func install() async throws(KernelError) -> Bool {
        guard let iptables: NetworkTool else { return false }
        let commands: [[String]] = commands(for: try await listing(iptables))
        for words in commands { try await iptables.run(Self.table + words) }
        return !commands.isEmpty
    }

    /// The arguments that add the rules which the listed chain lacks, and then delete altered ones.
    package func commands(for lines: [Substring]) -> [[String]] {
        let pods: String = "-i \(NetworkConstants.interfacePrefix)+"
        let matches: [String] = [
            "-s 127.0.0.0/8 \(pods)", "-d 127.0.0.0/8 \(pods)",
            "! -s 127.0.0.0/8 -d 127.0.0.0/8 ! -i lo",
        ]
        let wanted: [[String]] = matches.map {
            IptablesContent.words("PREROUTING \($0) -m comment --comment \(comment) -j DROP")
        }
        let present: [[String]] = ownRules(lines)
        return wanted.filter { !present.contains($0) }.map { ["-I"] + $0 }
            + present.filter { !wanted.contains($0) }.map { ["-D"] + $0 }
    }

    /// Calls `install` whenever the table may have changed, until the task is cancelled.
    package func keep(_ kernel: KernelReconciler) async {
        var checked: IptablesStamp?
        await kernel.keep(Self.name, watching: [.rules]) { pass in
            var stamp = IptablesStamp(
                ["mangle"], .ipv4, kernel: kernel, last: checked, isPoll: pass.isPoll)
            guard stamp != checked else { return }
            checked = nil
            if try await install() {
                kernel.noteRepair("restored " + Self.name)
                stamp = stamp.withoutLegacyTables
            }
            checked = stamp
        }
    }

    /// Removes the rules that `install` has added. A table that cannot be listed has none.
    package func remove() async throws(KernelError) {
        guard let iptables: NetworkTool else { return }
        var lines: [Substring] = []
        do { lines = try await listing(iptables) } catch {
            if error.description.contains("xtables lock") { throw error }
        }
        for words in ownRules(lines) { try await iptables.run(Self.table + ["-D"] + words) }
    }

    private var iptables: NetworkTool? { try? NetworkTool("iptables", package: "iptables") }

    private func listing(_ iptables: NetworkTool) async throws(KernelError) -> [Substring] {
        try await iptables.run(Self.table + ["-S", "PREROUTING"]).split(separator: "\n")
    }

    private func ownRules(_ lines: [Substring]) -> [[String]] {
        lines.map { IptablesContent.words($0.dropFirst(2)) }.filter { $0.contains(comment) }
    }
}
