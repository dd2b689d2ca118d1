import CEL
import Documents
public import Objects

extension ResourceKind {
    public static let deviceClass: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "DeviceClass", plural: "deviceclasses",
        isNamespaced: false
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.returnsDeletedObject = true
        rules.validate = { deviceClass in
            let spec: Field = deviceClass["spec"]
            spec["selectors"].checkDeviceSelectors()
            spec["config"].checkDeviceConfigurations()
            spec["extendedResourceName"].present?.check {
                ResourceName.isExtended($0)
                    ? NameRules.qualifiedName($0) : ["must be an extended resource name"]
            }
        }
        rules.warnStoredOnly("dynamic resource allocation")
        rules.table = .nameAndAge
    }
}

extension ValidatedField {
    func checkDeviceSelectors() {
        atMost(items: 32)
        for selector in items {
            selector["cel"].requirePresent()?["expression"].require(selectorProblems)
            selector["cel"]["expression"].atMost(bytes: 10240)
        }
    }

    func checkDeviceConfigurations() {
        atMost(items: 32)
        for configuration in items {
            guard let opaque: Field = configuration["opaque"].requirePresent() else { continue }
            opaque["driver"].checkDriverName()
            guard let parameters: Field = opaque["parameters"].requirePresent() else { continue }
            if parameters.json.objectValue == nil { parameters.invalid("must be a JSON object") }
            if parameters.json.bytes().count > 10240 { parameters.tooLong(10240) }
        }
    }

    /// The name of a device's attribute or capacity: an identifier with an optional domain.
    func checkAttributeName(needsDomain: Bool) {
        let parts: [String] = text.split(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false
        ).map(String.init)
        if parts.count == 2 {
            holding(text: parts[0]).checkDriverName()
        } else if needsDomain {
            invalid("needs a domain prefix")
        }
        let identifier: Field = holding(text: parts.last ?? "")
        identifier.require(TextRules.identifier)
        identifier.atMost(bytes: 32)
    }
}

private func selectorProblems(_ expression: String) -> [String] {
    let byDomain: CELType = .map(.string, .map(.string, .dyn))
    let fields: [String: CELType] = [
        "driver": .string, "allowMultipleAllocations": .bool, "attributes": byDomain,
        "capacity": byDomain,
    ]
    var environment = CELEnvironment(variables: [
        "device": .object(CELObjectType("kubernetes.DRADevice", fields: fields))
    ])
    environment.allowsBindings = true
    do {
        let type: CELType = try environment.compile(expression).resultType
        return type == .bool || type == .dyn ? [] : ["must evaluate to bool, not \(type)"]
    } catch {
        return ["compilation failed: \(error)"]
    }
}
