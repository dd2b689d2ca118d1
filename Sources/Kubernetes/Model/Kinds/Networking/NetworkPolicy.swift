import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let networkPolicy: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "NetworkPolicy", plural: "networkpolicies",
        shortNames: ["netpol"]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.defaults = { policy in
            policy.update("spec") { spec in
                spec.fill([
                    "policyTypes": spec.items(at: "egress").isEmpty
                        ? ["Ingress"] : ["Ingress", "Egress"]
                ])
                for key in ["ingress", "egress"] {
                    spec.updateEach(key) { $0.updateEach("ports") { $0.fill(["protocol": "TCP"]) } }
                }
            }
        }
        rules.validate = { validate($0["spec"]) }
        rules.table = TablePrinter([
            Column<JSON>.name,
            Column(TableColumn("Pod-Selector", "The pods that it applies to.")) { policy, _ in
                TablePrinter.orNone(
                    (try? LabelSelector(object: policy.path("spec", "podSelector")))?.description)
            }, .age,
        ])
    }
}

private func validate(_ spec: Field) {
    spec["podSelector"].checkSelector()
    if spec["policyTypes"].count > 2 { spec["policyTypes"].invalid("may have at most two items") }
    for type in spec["policyTypes"].items { type.oneOf(["Egress", "Ingress"]) }
    for rule in spec["ingress"].items + spec["egress"].items {
        (rule["from"].items + rule["to"].items).forEach(validatePeer)
        for port in rule["ports"].items {
            port["protocol"].checkProtocol()
            port["port"].present?.checkPort()
            guard let end: Field = port["endPort"].present else { continue }
            end.checkPort()
            if let start: Int64 = port["port"].json.intValue {
                end.atLeast(start)
            } else {
                end.invalid("needs a numeric port")
            }
        }
    }
}

private func validatePeer(_ peer: Field) {
    peer.require()
    for selector in peer.members(["podSelector", "namespaceSelector"]) { selector.checkSelector() }
    guard let block: Field = peer["ipBlock"].present else { return }
    if peer.count > 1 { peer.forbidden("ipBlock cannot be combined with selectors") }
    block["cidr"].require(TextRules.cidr)
    guard let range = IPNetwork(block["cidr"].text) else { return }
    for exception in block["except"].items {
        exception.check(TextRules.cidr)
        if let part = IPNetwork(exception.text),
            !range.contains(part.base) || part.prefixLength <= range.prefixLength
        {
            exception.invalid("must be a smaller range inside \(range)")
        }
    }
}
