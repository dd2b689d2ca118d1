import Documents
public import Objects

extension ResourceKind {
    public static let node: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Node", plural: "nodes", shortNames: ["no"],
        isNamespaced: false, subresources: [.proxy, .status], storagePath: "minions"
    ) { rules in
        rules.keepsStatusOnCreate = true
        rules.defaults = applyDefaults
        rules.validate = validate
        rules.validateUpdate = { node, update in
            let assigned: [String] = ["podCIDRs", "providerID"].filter {
                update.old.path("spec", $0) != nil
            }
            node["spec"].forbidChanges(assigned, update.old["spec"])
        }
        rules.validateStatus = { node, _ in
            validateResources(node)
            var addresses: SeenValues = SeenValues()
            for address in node["status"]["addresses"].items { address.unique(in: &addresses) }
        }
        rules.selectableFields = [SelectableField("spec.unschedulable", absent: "false")]
        rules.table = .node
    }
}

private func applyDefaults(_ node: inout JSON) {
    node.updatePresent("spec") { spec in
        if let range: JSON = spec["podCIDR"], spec["podCIDRs"]?[0] != range {
            spec["podCIDRs"] = [range]
        }
        spec["podCIDR"] = spec["podCIDRs"]?[0]
    }
    node.updatePresent("status") { status in
        status["allocatable"] = status["allocatable"] ?? status["capacity"]
        Defaults.roundResources(&status, "capacity", "allocatable")
    }
}

private func validate(_ node: Field) {
    var seen: Set<JSON> = []
    // Kubernetes reports taints under `metadata`.
    for taint in node["metadata"]["taints"].holding(node["spec"]["taints"].json).items {
        taint["key"].check(NameRules.qualifiedName)
        taint["value"].check(NameRules.labelValue)
        taint["effect"].requireOneOf(Field.taintEffects)
        if !seen.insert([taint["key"].json, taint["effect"].json]).inserted { taint.duplicate() }
    }
    let ranges: Field = node["spec"]["podCIDRs"]
    for range in ranges.items { range.check(TextRules.cidr) }
    ranges.checkOnePerFamily(ranges.texts)
    validateResources(node)
}

private func validateResources(_ node: Field) {
    for list in node["status"].members(["capacity", "allocatable"]) {
        for name in list.keys { list[name].checkAmount(of: name) }
    }
}

extension TablePrinter {
    static let node = TablePrinter(
        [
            .name, TableColumn("Status", "Whether the node takes pods."),
            TableColumn("Roles", "Roles from the node's labels."), .age,
            TableColumn("Version", "Version of the node's agent."),
            TableColumn("Internal-IP", "Address within the cluster.", wide: true),
            TableColumn("External-IP", "Address from outside the cluster.", wide: true),
            TableColumn("OS-Image", "Operating system of the node.", wide: true),
            TableColumn("Kernel-Version", "Kernel of the node.", wide: true),
            TableColumn("Container-Runtime", "What runs the containers.", wide: true),
        ]
    ) { object, now in
        let info = object["status"]?["nodeInfo"]
        return [
            name(object), .string(nodeStatus(object)), .string(nodeRoles(object)),
            age(object, now), text(info?["kubeletVersion"]?.stringValue),
            orNone(nodeAddress(object, "InternalIP")), orNone(nodeAddress(object, "ExternalIP")),
            orUnknown(info?["osImage"]?.stringValue),
            orUnknown(info?["kernelVersion"]?.stringValue),
            orUnknown(info?["containerRuntimeVersion"]?.stringValue),
        ]
    }

    private static func nodeStatus(_ object: JSON) -> String {
        let conditions = object["status"]?["conditions"]?.arrayValue ?? []
        var status = "Unknown"
        if let ready = conditions.last(where: { $0["type"]?.stringValue == "Ready" }) {
            status = ready["status"]?.stringValue == "True" ? "Ready" : "NotReady"
        }
        if object["spec"]?["unschedulable"]?.boolValue == true { status += ",SchedulingDisabled" }
        return status
    }

    private static func nodeRoles(_ object: JSON) -> String {
        guard case .object(let labels)? = object["metadata"]?["labels"] else { return "<none>" }
        let prefix = "node-role.kubernetes.io/"
        var roles: [String] = []
        for label in labels.keys.sorted() {
            if label.hasPrefix(prefix), label.count > prefix.count {
                roles.append(String(label.dropFirst(prefix.count)))
            } else if label == "kubernetes.io/role", let role = labels[label]?.stringValue,
                !role.isEmpty
            {
                roles.append(role)
            }
        }
        return roles.isEmpty ? "<none>" : roles.sorted().joined(separator: ",")
    }

    private static func nodeAddress(_ object: JSON, _ type: String) -> String? {
        (object["status"]?["addresses"]?.arrayValue ?? [])
            .first { $0["type"]?.stringValue == type }?["address"]?.stringValue
    }
}
