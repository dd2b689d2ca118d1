import Documents
public import Objects
import Views

extension ResourceKind {
    public static let apiService: ResourceKind = ResourceKind(
        group: "apiregistration.k8s.io", version: "v1", kind: "APIService", plural: "apiservices",
        categories: ["api-extensions"], isNamespaced: false, subresources: [.status],
        storagePath: "apiregistration.k8s.io/apiservices"
    ) { rules in
        rules.name = NameRules.pathSegment
        rules.allowsUnconditionalUpdate = false
        rules.requiresQualifiedFinalizers = false
        rules.defaults = { $0["spec"]?.updatePresent("service") { $0.fill(["port": 443]) } }
        rules.validate = validate
        rules.validateStatus = { service, _ in
            for condition in service["status"]["conditions"].items {
                condition["status"].orEmpty.oneOf(["True", "False", "Unknown"])
            }
        }
        rules.table = TablePrinter(columns)
    }
}

private func validate(_ object: Field) {
    let spec: Field = object["spec"]
    let (group, version): (String, String) = (spec["group"].text, spec["version"].text)
    let name: String = "\(version).\(group)"
    object["metadata"]["name"].optional { $0 == name ? [] : ["must be VERSION.GROUP: \"\(name)\""] }
    if name != "v1." { spec["group"].require(NameRules.dnsSubdomain) }
    spec["version"].check(NameRules.dns1035Label)
    spec["groupPriorityMinimum"].orZero.within(1...20000)
    spec["versionPriority"].orZero.within(1...1000)
    guard let service: Field = spec["service"].present else {
        for field in spec.members(["caBundle", "insecureSkipTLSVerify"]) {
            field.invalid("needs spec.service")
        }
        return
    }
    service.requireAll("namespace", "name")
    service["port"].within(1...65535)
    if spec["insecureSkipTLSVerify"].isTrue, !spec["caBundle"].isEmpty {
        spec["insecureSkipTLSVerify"].invalid("cannot be combined with caBundle")
    }
    let isBuiltIn: Bool = Kinds.builtIn.contains { $0.group == group && $0.version == version }
    if isBuiltIn, object["metadata"]["name"].text == name {
        service.forbidden("a built-in API version cannot be replaced")
    }
}

private let columns: [Column<APIRegistrationV1.APIService>] = [
    .name,
    .text("Service", "The Service that serves this version.") {
        guard let service = $0.spec.service.ifPresent else { return "Local" }
        return "\(service.namespace)/\(service.name)"
    },
    .text("Available", "Whether it answers.") { service in
        guard let state = service.status.conditions.first(where: { $0.type == "Available" }) else {
            return "Unknown"
        }
        return state.status == "True" ? state.status : "\(state.status) (\(state.reason))"
    }, .age,
]
