import Basics
package import KernelState
import Kinds

/// Lets the cluster's packets through a host that drops forwarded ones by default, as Docker and
/// many firewalls arrange.
///
/// The rules go at the end of iptables' FORWARD chain, so they replace only its policy.
package struct ForwardPolicy: Sendable {
    private let comment: String
    private let host: HostTopology

    package init(table: String, host: HostTopology) {
        comment = table
        self.host = host
    }

    /// Puts the rules right. Does nothing on a host without iptables. Returns whether any changed.
    @discardableResult
    package func open() async throws(KernelError) -> Bool {
        guard let (iptables, lines) = try await listing() else { return false }
        let commands: [[String]] = commands(for: lines)
        for words in commands { try await iptables.run(NetworkTool.lockWait + words) }
        return !commands.isEmpty
    }

    /// The arguments that delete altered rules from the listed chain and, if its policy is DROP,
    /// add the missing ones.
    package func commands(for lines: [Substring]) -> [[String]] {
        let mark: String = NftablesObjects.masqueradeMark
        let wanted: [[String]] = [
            "-s \(host.clusterRange)", "-d \(host.clusterRange)", "-m mark --mark \(mark)/\(mark)",
            "-m conntrack --ctstate RELATED,ESTABLISHED",
        ].map { IptablesContent.words("FORWARD \($0) -m comment --comment \(comment) -j ACCEPT") }
        let present: [[String]] = ownRules(lines)
        let deletions: [[String]] = present.filter { !wanted.contains($0) }.map { ["-D"] + $0 }
        guard lines.contains("-P FORWARD DROP") else { return deletions }
        return deletions + wanted.filter { !present.contains($0) }.map { ["-A"] + $0 }
    }

    /// Calls `open` whenever the table may have changed, as when Docker starts, until the task is
    /// cancelled.
    package func keep(_ kernel: KernelReconciler) async {
        let name: String = "the openings in the FORWARD chain of \(host.family.iptables)"
        var checked: IptablesStamp?
        await kernel.keep(name, watching: [.rules]) { pass in
            var stamp = IptablesStamp(
                ["filter"], host.family, kernel: kernel, last: checked, isPoll: pass.isPoll)
            guard stamp != checked else { return }
            checked = nil
            if try await open() {
                kernel.noteRepair("restored " + name)
                stamp = stamp.withoutLegacyTables
            }
            checked = stamp
        }
    }

    /// Removes the rules that `open` has added.
    package func remove() async throws(KernelError) {
        guard let (iptables, lines) = try await listing() else { return }
        for words in ownRules(lines) {
            try await iptables.run(NetworkTool.lockWait + ["-D"] + words)
        }
    }

    private func ownRules(_ lines: [Substring]) -> [[String]] {
        lines.map { IptablesContent.words($0.dropFirst(2)) }.filter { $0.contains(comment) }
    }

    /// Nil where iptables is missing or does not work. A held lock says nothing about that.
    private func listing() async throws(KernelError) -> (iptables: NetworkTool, lines: [Substring])?
    {
        guard let iptables = try? NetworkTool(host.family.iptables, package: "iptables") else {
            return nil
        }
        do {
            let text: String = try await iptables.run(NetworkTool.lockWait + ["-S", "FORWARD"])
            return (iptables, text.split(separator: "\n"))
        } catch {
            guard error.description.contains("xtables lock") else { return nil }
            throw error
        }
    }
}
