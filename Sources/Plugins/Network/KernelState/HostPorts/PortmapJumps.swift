package import Basics
import Kinds

/// Deletes the rules that the CNI plugin `portmap` has left behind, or that a saved ruleset has
/// brought back. Another pod may have their address by now.
package struct PortmapJumps: Sendable {
    /// In iptables mode, each change of a Service touches the same table.
    private static let listingsPerPollMax: Int = 4

    private let pods: IPNetwork
    private let network: String
    private let kernel: KernelReconciler
    private var checked: IptablesStamp?
    private var listings: Int = 0
    private var failure: KernelError?
    /// The sandboxes that had a rule but no record at the last listing. One that is starting has
    /// its rule first, so each gets until the next poll.
    private var unknown: Set<String> = []

    package init(_ pods: IPNetwork, network: String, kernel: KernelReconciler) {
        self.pods = pods
        self.network = network
        self.kernel = kernel
    }

    /// `live` has the ids of the sandboxes whose rules stay. With nil, all rules go at once.
    /// Throws for as long as one that should go cannot be deleted.
    package mutating func remove(except live: Set<String>?, isPoll: Bool) async throws(KernelError)
    {
        if isPoll { listings = 0 }
        let stamp = IptablesStamp(
            ["nat"], pods.family, kernel: kernel, last: checked, isPoll: isPoll)
        let gone: Set<String> = isPoll ? unknown.subtracting(live ?? []) : []
        if stamp != checked || !gone.isEmpty || failure != nil, listings < Self.listingsPerPollMax {
            (checked, listings, failure) = (stamp, listings + 1, nil)
            do {
                let jumps: [PortmapRules.Jump] = try await list()
                if let live { unknown = Set(jumps.map(\.sandbox)).subtracting(live) }
                let stale = jumps.filter { live == nil || gone.contains($0.sandbox) }
                try await kernel.restoreIptables(PortmapRules.removal(of: stale), pods.family)
            } catch {
                failure = KernelError("outdated rules of portmap remain: \(error)")
            }
        }
        if let failure { throw failure }
    }

    /// The jumps of this node and of earlier clusters, once those that `nft` has loaded are gone.
    private func list() async throws(KernelError) -> [PortmapRules.Jump] {
        guard let iptables = try? NetworkTool(pods.family.iptables, package: "iptables") else {
            return []
        }
        let command: [String] = NetworkTool.lockWait + ["-t", "nat", "-S"]
        var listing: String = ""
        var isTranslated: Bool = false
        do {
            listing = try await iptables.run(command + ["CNI-HOSTPORT-DNAT"])
            isTranslated = listing.split(separator: "\n").contains {
                $0.hasPrefix("-A ") && !$0.contains("--comment")
            }
            // This chain has a rule even if no pod had a host port when the ruleset was saved.
            try await iptables.run(command + ["CNI-HOSTPORT-MASQ"])
        } catch {
            // The chains are also missing until the plugin has served a port.
            if error.description.contains("incompatible") { isTranslated = true }
        }
        if isTranslated, try await removeTranslatedChains() { return [] }
        return PortmapRules.jumps(in: listing).filter {
            $0.network == network || HostPorts.isFormerBridge($0.network)
        }
    }

    /// Rules that `nft` has saved and loaded name no sandbox, and `iptables` may refuse them. All
    /// that lead to this node's pods can go, because `HostPorts` serves those that still run.
    /// Returns whether there were any.
    private func removeTranslatedChains() async throws(KernelError) -> Bool {
        let table = TableName(pods.family, "nat")
        guard try table.exists() else { return false }
        let nft = try NetworkTool("nft", package: "nftables")
        let listing: String = try await nft.run(["--handle", "list table \(table)"])
        let script: [String] = PortmapRules.removal(from: listing, into: pods)
        guard !script.isEmpty else { return false }
        try await nft.run(["-f", "-"], input: script)
        kernel.noteRepair("closed the host ports of a saved ruleset")
        return true
    }
}
