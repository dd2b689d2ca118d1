import Documents
public import Objects
import Views

extension ResourceKind {
    public static let endpoints: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Endpoints", plural: "endpoints", shortNames: ["ep"],
        storagePath: "services/endpoints"
    ) { rules in
        rules.createsOnUpdate = true
        rules.defaults = {
            $0.updateEach("subsets") { $0.updateEach("ports") { $0.fill(["protocol": "TCP"]) } }
        }
        rules.validate = { $0["subsets"].items.forEach(validateSubset) }
        rules.table = TablePrinter([
            Column<CoreV1.Endpoints>.name,
            .text("Endpoints", "Ready addresses and ports.", summary), .age,
        ])
    }
}

private func validateSubset(_ subset: Field) {
    let addresses: [Field] = subset["addresses"].items + subset["notReadyAddresses"].items
    if addresses.isEmpty { subset.required("needs addresses or notReadyAddresses") }
    for address in addresses {
        address["ip"].check(TextRules.routableAddress)
        address["hostname"].optional(NameRules.dnsLabel)
        address["nodeName"].present?.check(NameRules.dnsSubdomain)
    }
    for port in subset["ports"].items {
        if subset["ports"].count > 1 { port["name"].require() }
        port["name"].optional(NameRules.dnsLabel)
        port["port"].checkPort()
        port["protocol"].checkProtocol()
        port["appProtocol"].present?.check(NameRules.qualifiedName)
    }
}

private func summary(_ endpoints: CoreV1.Endpoints) -> String {
    guard !endpoints.subsets.isEmpty else { return "<none>" }
    var shown: [String] = []
    var total: Int = 0
    for subset in endpoints.subsets {
        let hosts: [String] = subset.addresses.prefix(3).map(\.ip)
        total += subset.addresses.count * max(1, subset.ports.count)
        if subset.ports.isEmpty { shown += hosts }
        for port in subset.ports.prefix(3) {
            shown += hosts.map { $0.contains(":") ? "[\($0)]:\(port.port)" : "\($0):\(port.port)" }
        }
    }
    let text: String = shown.prefix(3).joined(separator: ",")
    return total > 3 ? "\(text) + \(total - 3) more..." : text
}
