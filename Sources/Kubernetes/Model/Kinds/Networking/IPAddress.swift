import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    /// Marks the IPAddresses that stand for the cluster IPs of Services.
    package static let clusterIPLabel: (key: String, value: String) = (
        "ipaddress.kubernetes.io/managed-by", "ipallocator.k8s.io"
    )

    public static let ipAddress: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "IPAddress", plural: "ipaddresses",
        shortNames: ["ip"], isNamespaced: false
    ) { rules in
        rules.name = {
            IPAddress($0)?.description == $0 ? [] : ["must be an IP address in canonical form"]
        }
        rules.validate = { address in
            guard let parent: Field = address["spec"]["parentRef"].requirePresent() else { return }
            parent["group"].optional(NameRules.dnsSubdomain)
            parent["namespace"].optional(NameRules.pathSegment)
            for key in ["resource", "name"] { parent[key].require(NameRules.pathSegment) }
        }
        rules.validateUpdate = { $0["spec"].immutable(["parentRef"], $1.old["spec"]) }
        rules.table = TablePrinter([
            Column<JSON>.name, .text("ParentRef", "The object that holds the address.", parent),
        ])
    }
}

private func parent(_ address: JSON) -> String {
    func parts(_ keys: String...) -> [String] {
        keys.map { address.text(at: "spec", "parentRef", $0) }.filter { !$0.isEmpty }
    }
    let resource: String = parts("resource", "group").joined(separator: ".").lowercased()
    return ([resource] + parts("namespace", "name")).joined(separator: "/")
}
