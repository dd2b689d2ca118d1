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
            namespace.update("status") { $0.fill(["phase": "Active"]) }
            if update.subresource != .finalize { namespace["spec"] = update.old["spec"] }
        }
        rules.validate = { namespace in
            let list: Field = namespace["spec"]["finalizers"]
            for name in list.texts {
                list.holding(text: name).check(NameRules.qualifiedName)
                list.holding(text: name).checkFinalizerPrefix()
            }
        }
        rules.validateStatus = { namespace, _ in
            let expected: String =
                namespace["metadata"]["deletionTimestamp"].exists ? "Terminating" : "Active"
            let phase: Field = namespace["status"]["Phase"].holding(
                namespace["status"]["phase"].json)
            if phase.text != expected { phase.invalid("must be \(expected)") }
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

private func finalizers(_ namespace: JSON) -> [JSON] { namespace.items(at: "spec", "finalizers") }

extension TablePrinter {
    static let namespace = TablePrinter(
        [.name, TableColumn("Status", "Phase of the namespace."), .age]
    ) { object, now in
        [name(object), text(object["status"]?["phase"]?.stringValue), age(object, now)]
    }
}
