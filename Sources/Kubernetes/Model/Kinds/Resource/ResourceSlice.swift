import Basics
import CEL
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let resourceSlice: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "ResourceSlice", plural: "resourceslices",
        isNamespaced: false
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.returnsDeletedObject = true
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { slice, update in
            slice["spec"].immutable(["driver", "nodeName"], update.old["spec"])
            slice["spec"]["pool"].immutable(["name"], update.old.path("spec", "pool"))
        }
        rules.prepareCreate = { slice, now in dateTaints(&slice, now) }
        rules.prepareUpdate = { slice, update in dateTaints(&slice, update.now) }
        rules.selectableFields = ["spec.nodeName", "spec.driver"]
        rules.table = TablePrinter([
            Column<JSON>.name, .value("Node", "The node with the devices.", at: "spec", "nodeName"),
            .value("Driver", "The driver that publishes them.", at: "spec", "driver"),
            .value("Pool", "The pool they belong to.", at: "spec", "pool", "name"), .age,
        ])
    }
}

extension ValidatedField {
    func checkPoolName() {
        require {
            $0.split(separator: "/", omittingEmptySubsequences: false).flatMap {
                NameRules.dnsSubdomain(String($0))
            }
        }
        atMost(bytes: 253)
    }
}

/// A toleration's seconds count from this time.
private func dateTaints(_ slice: inout JSON, _ now: WallTime) {
    slice.updatePresent("spec") { spec in
        spec.updateEach("devices") { device in
            device.updateEach("taints") { $0.fill(["timeAdded": .string(now.rfc3339)]) }
        }
    }
}

private func validate(_ spec: Field) {
    spec["driver"].checkDriverName()
    spec["pool"]["name"].checkPoolName()
    spec["pool"].notNegative("generation")
    spec["pool"]["resourceSliceCount"].orZero.atLeast(1)
    validateNodes(spec)
    spec["devices"].atMost(items: 128)
    spec["sharedCounters"].atMost(items: 8)
    var sets = SeenValues()
    for set in spec["sharedCounters"].items {
        set["name"].check(NameRules.dnsLabel)
        set["name"].unique(in: &sets)
        set["counters"].atMost(items: 32)
    }
    var names = SeenValues()
    for device in spec["devices"].items {
        device["name"].check(NameRules.dnsLabel)
        device["name"].unique(in: &names)
        if spec["perDeviceNodeSelection"].isTrue { validateNodes(device) }
        validateDevice(device)
    }
}

private func validateNodes(_ holder: Field) {
    let choices: [Field] = holder.members([
        "nodeName", "nodeSelector", "allNodes", "perDeviceNodeSelection",
    ])
    if choices.isEmpty { holder.required("must select nodes, for example with nodeName") }
    if choices.count > 1 { holder.holding(.null).invalid("must select nodes in only one way") }
    for choice in choices where choice.json == false { choice.invalid("must be true or absent") }
    holder["nodeName"].present?.check(NameRules.dnsSubdomain)
    holder["nodeSelector"].present?.checkNodeSelector()
}

private func validateDevice(_ device: Field) {
    let entries: [(key: String, value: Field)] =
        device["attributes"].entries + device["capacity"].entries
    if entries.count > 32 {
        device.holding(device["name"].json).invalid("may have at most 32 attributes and capacities")
    }
    for (name, entry) in entries {
        entry.holding(text: name).checkAttributeName(needsDomain: false)
    }
    for (_, attribute) in device["attributes"].entries {
        attribute.require()
        if attribute.count > 1 { attribute.invalid("must have exactly one value") }
        for text in attribute.members(["string", "version"]) { text.atMost(bytes: 64) }
        if let version: Field = attribute["version"].present, CELValue(version: version.text) == nil
        {
            version.invalid("must be a semantic version")
        }
    }
    device["consumesCounters"].atMost(items: 2)
    for use in device["consumesCounters"].items { use["counters"].atMost(items: 32) }
    device["taints"].atMost(items: 16)
    for list in device.members(["bindingConditions", "bindingFailureConditions"]) {
        list.atMost(items: 4)
    }
    for taint in device["taints"].items {
        taint["key"].check(NameRules.qualifiedName)
        taint["value"].check(NameRules.labelValue)
        taint["effect"].requireOneOf(["NoExecute", "NoSchedule", "None"])
    }
}
