import Documents
public import Objects
import Views

extension ResourceKind {
    public static let ingress: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "Ingress", plural: "ingresses",
        shortNames: ["ing"], subresources: [.status], storagePath: "ingress"
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.prepareCreate = { ingress, _ in ingress["status"] = ["loadBalancer": [:]] }
        rules.validate = { validate($0["spec"]) }
        rules.validateCreate = { ingress in
            guard
                let annotated: Field = ingress["metadata"]["annotations"][classAnnotation].present,
                let name: Field = ingress["spec"]["ingressClassName"].present,
                name.json != annotated.json
            else { return }
            ingress["annotations"][classAnnotation].holding(annotated.json).invalid(
                "must match spec.ingressClassName")
        }
        rules.validateStatus = { ingress, _ in
            for point in ingress["status"]["loadBalancer"]["ingress"].items {
                point["ip"].optional(TextRules.ipAddress)
                point["hostname"].optional(TextRules.hostName)
            }
        }
        rules.warnings = { json, old in
            let ingress = NetworkingV1.Ingress(json)
            guard old == nil, ingress.spec.ingressClassName == nil,
                ingress.metadata.annotations[classAnnotation] != nil
            else { return [] }
            return ["the annotation \(classAnnotation) is deprecated; use spec.ingressClassName"]
        }
        rules.table = TablePrinter(columns)
    }
}

private let classAnnotation: String = "kubernetes.io/ingress.class"

private func validate(_ spec: Field) {
    if spec["rules"].isEmpty, !spec["defaultBackend"].exists {
        spec.invalid("needs rules or a defaultBackend")
    }
    if spec["defaultBackend"].exists { validateBackend(spec["defaultBackend"]) }
    spec["ingressClassName"].present?.check(NameRules.dnsSubdomain)
    for rule in spec["rules"].items {
        rule["host"].optional { TextRules.hostName(withoutWildcard($0)) }
        rule["http"].present?["paths"].require()
        rule["http"]["paths"].items.forEach(validateRoute)
    }
    for entry in spec["tls"].items {
        for host in entry["hosts"].items {
            host.check { NameRules.dnsSubdomain(withoutWildcard($0)) }
        }
        entry["secretName"].optional(NameRules.dnsSubdomain)
    }
}

private func withoutWildcard(_ host: String) -> String {
    host.hasPrefix("*.") ? "a\(host.dropFirst())" : host
}

private func validateRoute(_ route: Field) {
    guard let type: Field = route["pathType"].requirePresent() else { return }
    let path: Field = route["path"]
    switch type.text {
    case "Exact", "Prefix":
        path.check(TextRules.absolutePath)
        let isAmbiguous: Bool = ["//", "%2f", "%2F"].contains { path.text.contains($0) }
        if isAmbiguous
            || path.text.split(separator: "/").contains(where: { $0 == "." || $0 == ".." })
        {
            path.invalid("must not contain '//', '%2F', or the segments '.' and '..'")
        }
    case "ImplementationSpecific": path.optional(TextRules.absolutePath)
    default: type.unsupported(["Exact", "ImplementationSpecific", "Prefix"])
    }
    validateBackend(route["backend"])
}

private func validateBackend(_ backend: Field) {
    guard backend.count == 1 else { return backend.invalid("needs either a service or a resource") }
    backend["resource"].present?.checkTypedReference()
    guard let service: Field = backend["service"].present else { return }
    service["name"].require(NameRules.dnsLabel)
    let ports: [Field] = service["port"].members(["name", "number"])
    guard let port: Field = ports.first else {
        return backend.required("needs a port name or number")
    }
    if ports.count > 1 {
        backend.invalid("cannot have both a port name and a number")
    } else {
        port.checkPort()
    }
}

extension ValidatedField {
    func checkTypedReference() {
        self["apiGroup"].present?.check(NameRules.dnsSubdomain)
        for key in ["kind", "name"] { self[key].require(NameRules.pathSegment) }
    }
}

private let columns: [Column<NetworkingV1.Ingress>] = [
    .name, .text("Class", "Name of the ingress class.") { $0.spec.ingressClassName ?? "<none>" },
    .text("Hosts", "Hosts that the rules match.") {
        $0.spec.rules.map(\.host).filter { !$0.isEmpty }.cell(empty: "*", limit: 3)
    },
    .text("Address", "Where the ingress listens.") { ingress in
        let addresses: [String] = ingress.status.loadBalancer.ingress.map {
            $0.ip.isEmpty ? $0.hostname : $0.ip
        }
        return Set(addresses).subtracting([""]).sorted().cell()
    },
    .text("Ports", "Standard ports of its protocols.") { $0.spec.tls.isEmpty ? "80" : "80, 443" },
    .age,
]
