import Documents
public import Objects
import Views

extension ResourceKind {
    public static let csiNode: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "CSINode", plural: "csinodes",
        isNamespaced: false
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.returnsDeletedObject = true
        rules.validate = validate
        rules.validateUpdate = { node, update in
            var stored: [String: JSON] = [:]
            for driver in update.old.items(at: "spec", "drivers") {
                stored[driver.text(at: "name")] = driver
            }
            for driver in node["spec"]["drivers"].items {
                guard let old: JSON = stored[driver["name"].text] else { continue }
                node["spec"]["drivers"].holding(driver.json.removing(["allocatable"])).immutable(
                    old.removing(["allocatable"]))
            }
        }
        rules.table = TablePrinter([
            Column<JSON>.name,
            .integer("Drivers", "Drivers on the node.") {
                TablePrinter.count($0.path("spec", "drivers"))
            }, .age,
        ])
    }
}

private func validate(_ node: Field) {
    var names = SeenValues()
    for driver in node["spec"]["drivers"].items {
        driver["name"].checkDriverName()
        driver["name"].unique(in: &names)
        driver["nodeID"].require { $0.utf8.count > 256 ? ["may have at most 256 bytes"] : [] }
        driver["allocatable"].notNegative("count")
        var keys = SeenValues()
        for key in driver["topologyKeys"].texts {
            driver.holding(text: key).require(NameRules.qualifiedName)
            driver.holding(text: key).unique(in: &keys)
        }
    }
}
