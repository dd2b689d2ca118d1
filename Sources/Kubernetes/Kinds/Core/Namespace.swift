import Documents
public import Objects

extension ResourceKind {
    public static let namespace: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Namespace", plural: "namespaces", shortNames: ["ns"],
        isNamespaced: false, verbs: allVerbs.filter { $0 != "deletecollection" },
        subresources: [.finalize, .status]
    ) { rules in
        rules.returnsDeletedObject = true
        rules.name = NameRules.dnsLabel
        rules.defaults = { namespace in
            guard let name: JSON = namespace.path("metadata", "name"), name != "" else { return }
            namespace.set(name, at: "metadata", "labels", "kubernetes.io/metadata.name")
        }
        rules.prepareCreate = { namespace, _ in
            var names: [JSON] = finalizers(namespace)
            if !names.contains("kubernetes") { names.append("kubernetes") }
            namespace["spec"] = ["finalizers": .array(names)]
            namespace["status"] = ["phase": "Active"]
        }
        rules.prepareUpdate = { namespace, update in
            if update.subresource != .finalize { namespace["spec"] = update.old["spec"] }
        }
        rules.delaysRemoval = { !finalizers($0).isEmpty }
        rules.prepareDelete = { namespace in
            namespace.set("Terminating", at: "status", "phase")
            namespace.set(nil, at: "metadata", "deletionGracePeriodSeconds")
        }
        rules.selectableFields = ["status.phase"]
        rules.table = .namespace
    }
}

private func finalizers(_ namespace: JSON) -> [JSON] {
    namespace.path("spec", "finalizers")?.elements ?? []
}
