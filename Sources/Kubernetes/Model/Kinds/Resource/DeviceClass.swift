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
            spec["selectors"].checkDeviceSelectors(.forDeviceSelectors())
            spec["config"].checkDeviceConfigurations()
            spec["extendedResourceName"].present?.check {
                ResourceName.isExtended($0)
                    ? NameRules.qualifiedName($0) : ["must be an extended resource name"]
            }
        }
        rules.table = .nameAndAge
    }
}

extension PatternPool {
    /// For one object. Whoever may edit a namespace can write these, so the budget is small.
    static func forDeviceSelectors() -> PatternPool { PatternPool(instructionsMax: 50_000) }
}

extension ValidatedField {
    func checkDeviceSelectors(_ patterns: PatternPool) {
        atMost(items: 32)
        for selector in items.prefix(32) {
            guard let source: Field = selector["cel"].requirePresent()?["expression"] else {
                continue
            }
            source.atMost(bytes: 10240)
            if source.count <= 10240 { source.require { selectorProblems($0, patterns) } }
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

private func selectorProblems(_ expression: String, _ patterns: PatternPool) -> [String] {
    do {
        let type: CELType = try DeviceSelectors.compile(expression, patterns).resultType
        return type == .bool || type == .dyn ? [] : ["must evaluate to bool, not \(type)"]
    } catch {
        return ["compilation failed: \(error)"]
    }
}
