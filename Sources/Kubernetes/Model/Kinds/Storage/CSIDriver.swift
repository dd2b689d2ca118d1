import Documents
public import Objects
import Views

extension ResourceKind {
    public static let csiDriver: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "CSIDriver", plural: "csidrivers",
        isNamespaced: false
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.returnsDeletedObject = true
        rules.defaults = { driver in
            driver.update("spec") { spec in
                spec.fill([
                    "attachRequired": true, "podInfoOnMount": false, "storageCapacity": false,
                    "requiresRepublish": false, "seLinuxMount": false,
                ])
                spec.fill([
                    "fsGroupPolicy": "ReadWriteOnceWithFSType",
                    "volumeLifecycleModes": ["Persistent"],
                ])
            }
        }
        rules.generationFields = [["spec"]]
        // Unlike other kinds, it starts at generation 0.
        rules.prepareCreate = { driver, _ in driver.set(nil, at: "metadata", "generation") }
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { driver, update in
            let spec: Field = driver["spec"]
            spec.immutable(["volumeLifecycleModes"], update.old["spec"])
            // Kubernetes misspells this path.
            spec["attachedRequired"].holding(spec["attachRequired"].json).immutable(
                update.old.path("spec", "attachRequired"))
        }
        rules.table = TablePrinter(columns)
    }
}

private func validate(_ spec: Field) {
    spec["fsGroupPolicy"].oneOf(["File", "None", "ReadWriteOnceWithFSType"])
    spec["nodeAllocatableUpdatePeriodSeconds"].atLeast(10)
    let modes: Field = spec["volumeLifecycleModes"]
    for mode in modes.texts { modes.holding(text: mode).oneOf(["Ephemeral", "Persistent"]) }
    var audiences = SeenValues()
    for request in spec["tokenRequests"].items {
        request["audience"].unique(in: &audiences)
        request["expirationSeconds"].within(600...4_294_967_296)
    }
    if audiences.isEmpty {
        spec["serviceAccountTokenInSecrets"].present?.invalid("needs tokenRequests")
    }
}

private let columns: [Column<JSON>] = [
    .name,
    .value(
        "AttachRequired", "Whether volumes are attached first.", at: "spec", "attachRequired",
        type: "boolean"),
    .value(
        "PodInfoOnMount", "Whether mounts name the pod.", at: "spec", "podInfoOnMount",
        type: "boolean"),
    .value(
        "StorageCapacity", "Whether it reports capacity.", at: "spec", "storageCapacity",
        type: "boolean"),
    .text("TokenRequests", "Audiences of the tokens it needs.") {
        $0.items(at: "spec", "tokenRequests").map { $0.text(at: "audience") }.cell(empty: "<unset>")
    },
    .value(
        "RequiresRepublish", "Whether mounts are refreshed.", at: "spec", "requiresRepublish",
        type: "boolean"),
    .text("Modes", "Supported volume lifecycles.") {
        $0.items(at: "spec", "volumeLifecycleModes").compactMap(\.stringValue).cell()
    }, .age,
]
