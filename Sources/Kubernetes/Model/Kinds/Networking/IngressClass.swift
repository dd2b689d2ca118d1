import Documents
public import Objects
import Views

extension ResourceKind {
    public static let ingressClass: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "IngressClass", plural: "ingressclasses",
        isNamespaced: false
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.defaults = {
            $0.updatePresent("spec") {
                $0.updatePresent("parameters") { $0.fill(["scope": "Cluster"]) }
            }
        }
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { $0["spec"].immutable(["controller"], $1.old["spec"]) }
        rules.table = TablePrinter([
            Column<NetworkingV1.IngressClass>.name,
            .text("Controller", "The controller that implements it.") { $0.spec.controller },
            .text("Parameters", "The object with its settings.", parameters), .age,
        ])
    }
}

private func validate(_ spec: Field) {
    spec["controller"].require(TextRules.domainPrefixedPath)
    spec["controller"].atMost(bytes: 250)
    guard let parameters: Field = spec["parameters"].present else { return }
    parameters.checkTypedReference()
    switch parameters["scope"].text {
    case "Namespace": parameters["namespace"].requirePresent()?.check(NameRules.dnsLabel)
    case "Cluster": parameters["namespace"].forbid("needs scope: Namespace")
    default: parameters["scope"].unsupported(["Cluster", "Namespace"])
    }
}

private func parameters(_ ingressClass: NetworkingV1.IngressClass) -> String {
    guard let reference = ingressClass.spec.parameters.ifPresent else { return "<none>" }
    let group: String = reference.apiGroup.map { ".\($0)" } ?? ""
    return "\(reference.kind)\(group)/\(reference.name)"
}
