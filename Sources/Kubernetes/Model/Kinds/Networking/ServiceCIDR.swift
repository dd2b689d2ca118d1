package import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let serviceCIDR: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "ServiceCIDR", plural: "servicecidrs",
        isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.validate = { range in
            let cidrs: Field = range["spec"]["cidrs"]
            cidrs.require()
            cidrs.checkOnePerFamily(cidrs.texts)
            for cidr in cidrs.items { cidr.check(TextRules.cidr) }
        }
        rules.validateUpdate = { range, update in
            let cidrs: Field = range["spec"]["cidrs"]
            let old: [JSON] = update.old.items(at: "spec", "cidrs")
            guard cidrs.count >= old.count else { return cidrs.invalid("ranges cannot be removed") }
            for (cidr, stored) in zip(cidrs.items, old) { cidr.immutable(stored) }
        }
        rules.table = TablePrinter([
            Column<JSON>.name,
            .text("CIDRs", "The address ranges.") {
                $0.items(at: "spec", "cidrs").compactMap(\.stringValue).cell()
            }, .age,
        ])
    }
}

extension Object {
    /// The ranges of a ServiceCIDR.
    package var serviceRanges: [IPNetwork] {
        json.items(at: "spec", "cidrs").compactMap { IPNetwork($0.stringValue ?? "") }
    }

    /// The addresses of a Service; none if it is headless.
    package var clusterIPs: [IPAddress] {
        let spec: CoreV1.ServiceSpec = CoreV1.Service(self).spec
        return ([spec.clusterIP] + spec.clusterIPs.dropFirst()).compactMap { IPAddress($0) }
    }
}
