import Basics
import Documents
import Host
package import KernelState
package import Kinds

extension FilterTable {
    /// The host's tables that filter incoming or forwarded packets, other than Martlet's.
    package static func ofHost(_ families: [IPFamily]) async throws(KernelError) -> [FilterTable] {
        var tables: [FilterTable] = []
        var legacyTables: [FilterTable] = []
        for family in families {
            // Without a legacy table, nft can read what iptables cannot.
            let file = "/proc/net/\(family.nft)_tables_names"
            let isLegacy = Files.kernelText(file)?.split(separator: "\n").contains("filter") == true
            let text = try? await listing(with: family.iptables)
            if let text { tables.append(FilterTable(iptables: text, family: family)) }
            if isLegacy, let table = try await legacy(family, isListed: text != nil) {
                legacyTables.append(table)
            }
        }
        var names: Set<[String]> = []
        for chain in try await list(["chains"]).compactMap({ $0["chain"] }) {
            guard let family = chain["family"]?.stringValue,
                let table = chain["table"]?.stringValue,
                let hook = chain["hook"]?.stringValue, ["input", "forward"].contains(hook),
                family == "inet" || families.map(\.nft).contains(family),
                !table.hasPrefix("martlet-")
            else { continue }
            let isOfIptables =
                chain["name"]?.stringValue == hook.uppercased()
                && tables.contains { $0.family?.nft == family }
            if !isOfIptables { names.insert([family, table]) }
        }
        for name in names.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            let items = try await list(["table"] + name)
            tables.append(FilterTable(nftables: items, name: name.joined(separator: " ")))
        }
        return tables + legacyTables
    }

    /// The legacy filter table, unless that is the one that `iptables` has listed.
    private static func legacy(_ family: IPFamily, isListed: Bool) async throws(KernelError)
        -> FilterTable?
    {
        let version = try? await NetworkTool(family.iptables, package: "iptables").run(["-V"])
        if isListed, version?.contains("nf_tables") == false { return nil }
        do {
            let text = try await listing(with: family.iptables + "-legacy")
            var table = FilterTable(iptables: text, family: family)
            table.programSuffix = "-legacy"
            return table
        } catch {
            throw KernelError("the legacy table of \(family.iptables) is unreadable: \(error)")
        }
    }

    private static func listing(with program: String) async throws(KernelError) -> String {
        try await NetworkTool(program, package: "iptables").run(["-w", "1", "-S"])
    }

    private static func list(_ words: [String]) async throws(KernelError) -> [JSON] {
        let text = try await NetworkTool("nft", package: "nftables").run(
            ["--json", "list"] + words)
        guard let items = (try? JSON.parse(Bytes(text.utf8)))?["nftables"]?.arrayValue else {
            throw KernelError("nft printed no valid JSON")
        }
        return items
    }
}
