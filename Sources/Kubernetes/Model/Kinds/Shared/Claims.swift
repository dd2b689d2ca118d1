import Documents
import Objects
import Views

// What claims share with claim templates and PersistentVolumes.

enum AccessModes {
    static let abbreviations: KeyValuePairs<String, String> = [
        "ReadWriteOnce": "RWO", "ReadOnlyMany": "ROX", "ReadWriteMany": "RWX",
        "ReadWriteOncePod": "RWOP",
    ]

    static func cell(_ modes: [String]) -> String {
        abbreviations.filter { modes.contains($0.key) }.map(\.value).cell()
    }
}

extension Defaults {
    static func applyClaimSpec(_ spec: inout JSON) {
        spec.fill(["volumeMode": "Filesystem"])
        spec.updatePresent("resources") { roundResources(&$0, "requests", "limits") }
    }
}

extension ValidatedField {
    func checkAccessModes() {
        require()
        let known: [String] = AccessModes.abbreviations.map(\.key)
        for mode in texts { holding(text: mode).oneOf(known) }
        if texts.contains("ReadWriteOncePod"), Set(texts).intersection(known).count > 1 {
            forbidden("ReadWriteOncePod excludes other modes")
        }
    }

    func checkClaimSpec() {
        self["accessModes"].checkAccessModes()
        self["selector"].checkSelector()
        let resources: Field = self["resources"]
        resources.holding(resources["requests"].json)[key: "storage"].requirePresent()?
            .checkPositiveQuantity()
        for key in ["storageClassName", "volumeAttributesClassName"] {
            self[key].optional(NameRules.dnsSubdomain)
        }
        self["volumeMode"].oneOf(["Block", "Filesystem"])
        let sources: [Field] = members(["dataSource", "dataSourceRef"])
        for source in sources {
            source.requireAll("name", "kind")
            source["apiGroup"].optional(NameRules.dnsSubdomain)
            source["namespace"].forbid("sources in other namespaces are not supported")
            if source["apiGroup"].isEmpty, source["kind"].text != "PersistentVolumeClaim" {
                source.invalid("needs an apiGroup unless it is a PersistentVolumeClaim")
            }
        }
        if sources.count == 2, sources[0].json != sources[1].json {
            holding(sources[0].json).invalid("dataSource must match dataSourceRef")
        }
    }
}

extension Column {
    static var storagePhase: Column {
        Column(TableColumn("Status", "Phase of the binding.")) { json, _ in
            json.path("metadata", "deletionTimestamp") == nil
                ? .string(json.text(at: "status", "phase")) : "Terminating"
        }
    }

    static var storageClass: Column {
        Column(TableColumn("StorageClass", "Name of the storage class.")) { json, _ in
            json.path("metadata", "annotations", "volume.beta.kubernetes.io/storage-class")
                ?? .string(json.text(at: "spec", "storageClassName"))
        }
    }

    static var attributesClass: Column {
        .value(
            "VolumeAttributesClass", "Name of the attributes class.", at: "spec",
            "volumeAttributesClassName", absent: "<unset>")
    }
    static var volumeMode: Column {
        .value("VolumeMode", "Filesystem or Block.", at: "spec", "volumeMode", wide: true)
    }
}
