import Documents
public import Objects

extension ResourceKind {
    /// Keeps a deleted definition until its objects are gone.
    public static let definitionFinalizer: String = "customresourcecleanup.apiextensions.k8s.io"

    public static let customResourceDefinition: ResourceKind = ResourceKind(
        group: "apiextensions.k8s.io", version: "v1", kind: "CustomResourceDefinition",
        plural: "customresourcedefinitions", shortNames: ["crd", "crds"],
        categories: ["api-extensions"], isNamespaced: false, subresources: [.status],
        storagePath: "apiextensions.k8s.io/customresourcedefinitions"
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.allowsUnconditionalUpdate = false
        rules.requiresQualifiedFinalizers = false
        rules.defaults = applyDefaults
        rules.prepareCreate = { definition, _ in
            definition["status"] = ["acceptedNames": ["plural": "", "kind": ""]]
            recordStorageVersion(&definition)
        }
        rules.prepareUpdate = { definition, update in
            if update.subresource != .status { recordStorageVersion(&definition) }
        }
        rules.validate = validate
        rules.validateCreate = { $0["spec"].checkCustomVersions() }
        rules.validateUpdate = validateUpdate
        rules.validateStatus = { definition, _ in
            checkNames(definition["status"]["acceptedNames"])
            checkStoredVersions(definition)
        }
        rules.delaysRemoval = { $0.path("metadata", "deletionTimestamp") == nil }
        rules.prepareDelete = beginTermination
    }
}

private func applyDefaults(_ definition: inout JSON) {
    definition.update("spec") { spec in
        if let kind: String = spec.path("names", "kind")?.stringValue, !kind.isEmpty {
            spec["names"]?.fill([
                "singular": .string(kind.lowercased()), "listKind": .string(kind + "List"),
            ])
        }
        spec.fill(["conversion": ["strategy": "None"]])
        spec["conversion"]?["webhook"]?["clientConfig"]?["service"]?.fill(["port": 443])
    }
}

private func storageVersion(_ definition: JSON) -> JSON? {
    definition.path("spec", "versions")?.elements.first { $0["storage"] == true }?["name"]
}

private func recordStorageVersion(_ definition: inout JSON) {
    let stored: [JSON] = definition.path("status", "storedVersions")?.elements ?? []
    guard let name: JSON = storageVersion(definition), !stored.contains(name) else { return }
    definition.set(.array(stored + [name]), at: "status", "storedVersions")
}

private func beginTermination(_ definition: inout JSON) {
    let conditions: [JSON] = definition.path("status", "conditions")?.elements ?? []
    guard !conditions.contains(where: { $0["type"] == "Terminating" }) else { return }
    var condition: JSON = [
        "type": "Terminating", "status": "True", "reason": "InstanceDeletionPending",
        "message": "the custom resources will be deleted first",
    ]
    condition["lastTransitionTime"] = definition.path("metadata", "deletionTimestamp")
    definition.set(.array(conditions + [condition]), at: "status", "conditions")
    let own: JSON = .string(ResourceKind.definitionFinalizer)
    let finalizers: [JSON] = definition.path("metadata", "finalizers")?.elements ?? []
    definition.set(.array(finalizers.filter { $0 != own } + [own]), at: "metadata", "finalizers")
}

private func validate(_ definition: Field) {
    let spec: Field = definition["spec"]
    let group: String = spec["group"].text
    if definition["metadata"]["name"].text != "\(spec["names"]["plural"].text).\(group)" {
        definition["metadata"]["name"].invalid("must be spec.names.plural+\".\"+spec.group")
    }
    spec["group"].require {
        $0.contains(".") ? NameRules.dnsSubdomain($0) : ["should be a domain with at least one dot"]
    }
    spec["scope"].requireOneOf(["Cluster", "Namespaced"])
    spec["names"].requireAll("plural", "singular", "kind", "listKind")
    checkNames(spec["names"])
    if spec["preserveUnknownFields"].isTrue {
        spec["preserveUnknownFields"].invalid(
            "must be false; use x-kubernetes-preserve-unknown-fields in the schema")
    }
    checkConversion(spec["conversion"])
    checkStoredVersions(definition)
    guard ".\(group)".hasSuffix(".k8s.io") || ".\(group)".hasSuffix(".kubernetes.io") else {
        return
    }
    let approval: Field = definition["metadata"]["annotations"][key: "api-approved.kubernetes.io"]
    let detail: String = "protected groups need the URL of an API review, or \"unapproved\""
    if approval.isEmpty {
        approval.required(detail)
    } else if !["unapproved", "https://", "http://"].contains(where: approval.text.hasPrefix) {
        approval.invalid(detail)
    }
}

private func validateUpdate(_ definition: Field, _ update: KindRules.Update) {
    let spec: Field = definition["spec"]
    let old: JSON? = update.old["spec"]
    if spec["versions"].differs(from: old?["versions"]) { spec.checkCustomVersions() }
    spec.immutable(["group"], old)
    spec["names"].immutable(["plural"], old?["names"])
    let conditions: [JSON] = update.old.path("status", "conditions")?.elements ?? []
    if conditions.contains(where: { $0["type"] == "Established" && $0["status"] == "True" }) {
        spec.immutable(["scope"], old)
        spec["names"].immutable(["kind"], old?["names"])
    }
}

private func checkNames(_ names: Field) {
    for key in ["plural", "singular"] { names[key].optional(NameRules.dns1035Label) }
    for key in ["kind", "listKind"] {
        names[key].optional { NameRules.dns1035Label($0.lowercased()) }
    }
    for name in names["shortNames"].items + names["categories"].items {
        name.check(NameRules.dns1035Label)
    }
    if !names["kind"].isEmpty, names["kind"].text == names["listKind"].text {
        names["listKind"].invalid("kind and listKind may not be the same")
    }
}

private func checkConversion(_ conversion: Field) {
    conversion["strategy"].requireOneOf(["None", "Webhook"])
    // Kubernetes reports these two under the names of its internal type.
    let client: Field = conversion["webhookClientConfig"].holding(
        conversion["webhook"]["clientConfig"].json)
    let versions: Field = conversion["conversionReviewVersions"].holding(
        conversion["webhook"]["conversionReviewVersions"].json)
    guard conversion["strategy"].text == "Webhook" else {
        for field in [client, versions] { field.forbid("needs the strategy Webhook") }
        return
    }
    client.checkWebhookClient()
    var seen = SeenValues()
    for version in versions.items { version.requireUnique(NameRules.dns1035Label, in: &seen) }
    versions.require { _ in
        seen.contains("v1") || seen.contains("v1beta1") ? [] : ["must include v1 or v1beta1"]
    }
}

private func checkStoredVersions(_ definition: Field) {
    let stored: Field = definition["status"]["storedVersions"]
    if stored.isEmpty { return stored.invalid("must have at least one stored version") }
    if let name: JSON = storageVersion(definition.json), !stored.json.elements.contains(name) {
        stored.invalid("must have the storage version \(name.stringValue ?? "")")
    }
    let declared: Set<String> = Set(definition["spec"]["versions"].items.map { $0["name"].text })
    for version in stored.items where !declared.contains(version.text) {
        version.invalid(
            "must appear in spec.versions until its objects are migrated and it is removed from "
                + "status.storedVersions")
    }
}
