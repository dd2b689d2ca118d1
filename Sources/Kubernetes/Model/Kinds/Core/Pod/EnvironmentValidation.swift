import Documents
import Objects

extension ValidatedField {
    private static let environmentFields: [String] = [
        "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
        "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP",
        "status.podIPs",
    ]
    static let volumeFields: [String] = [
        "metadata.name", "metadata.namespace", "metadata.uid", "metadata.labels",
        "metadata.annotations",
    ]

    func checkEnvironment(volumes: JSONObject) {
        for variable in self["env"].items {
            variable["name"].require(NameRules.environmentName)
            guard let source: Field = variable["valueFrom"].present else { continue }
            if source.count != 1 {
                source.holding("").invalid("must have exactly one source")
            } else if !variable["value"].isEmpty {
                source.holding("").invalid("may not be specified when `value` is not empty")
            }
            source["fieldRef"].present?.checkFieldReference(Self.environmentFields)
            source["resourceFieldRef"].present?.checkResourceReference()
            for reference in source.members(["configMapKeyRef", "secretKeyRef"]) {
                reference["name"].check(NameRules.dnsSubdomain)
                reference["key"].require(NameRules.configKey)
            }
            source["fileKeyRef"].present?.checkFileReference(volumes: volumes)
        }
        for source in self["envFrom"].items {
            source["prefix"].optional(NameRules.environmentName)
            let references: [Field] = source.members(["configMapRef", "secretRef"])
            if references.count != 1 {
                self["envFrom"].holding("").invalid(
                    "each item needs either configMapRef or secretRef")
            }
            for reference in references { reference["name"].require(NameRules.dnsSubdomain) }
        }
    }

    private func checkFileReference(volumes: JSONObject) {
        self["key"].require(NameRules.environmentName)
        self["path"].require(TextRules.noParentSteps)
        let name: Field = self["volumeName"]
        name.require(NameRules.dnsLabel)
        guard let volume: JSON = volumes[name.text] else {
            return name.fail { .notFound($0, name.text) }
        }
        if volume["emptyDir"] == nil { name.invalid("must name an emptyDir volume") }
    }

    /// A downward API reference to one of the supported fields, or to a label or annotation.
    func checkFieldReference(_ supported: [String]) {
        let field: Field = self["fieldPath"]
        guard !field.isEmpty else { return field.required() }
        guard self["apiVersion"].text == "v1" else { return field.invalid("apiVersion must be v1") }
        for map in ["labels", "annotations"] where field.text.hasSuffix("']") {
            let prefix: String = "metadata.\(map)['"
            guard field.text.hasPrefix(prefix) else { continue }
            let key = String(field.text.dropFirst(prefix.count).dropLast(2))
            return holding(text: map == "labels" ? key : key.lowercased()).check(
                NameRules.qualifiedName)
        }
        if supported.contains(field.text) { return }
        let others: [String] = ["spec.restartPolicy", "spec.schedulerName", "status.phase"]
        if [Self.environmentFields, Self.volumeFields, others].joined().contains(field.text) {
            field.unsupported(supported)
        } else {
            field.invalid("unknown field; use one of \(supported.joined(separator: ", "))")
        }
    }

    func checkResourceReference() {
        let resource: Field = self["resource"]
        let supported: [String] = [
            "limits.cpu", "limits.memory", "limits.ephemeral-storage", "requests.cpu",
            "requests.memory", "requests.ephemeral-storage",
        ]
        let isHugePages: Bool = ["limits.hugepages-", "requests.hugepages-"].contains {
            resource.text.hasPrefix($0)
        }
        guard isHugePages || supported.contains(resource.text) else {
            return resource.requireOneOf(supported)
        }
        guard let divisor: Quantity = self["divisor"].quantity, !divisor.isZero else { return }
        let units: [String] =
            resource.text.hasSuffix(".cpu")
            ? ["1m", "1"]
            : ["1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"]
        if !units.contains(divisor.canonical) {
            self["divisor"].invalid("must be one of \(units.joined(separator: ", "))")
        }
    }
}
