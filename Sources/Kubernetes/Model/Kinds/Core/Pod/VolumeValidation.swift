import Documents
import Objects

extension ValidatedField {
    /// Checks a pod's volumes and returns the valid ones by name.
    func checkVolumes() -> JSONObject {
        var valid = JSONObject()
        for volume in items {
            let before: Int = errorCount
            let name: Field = volume["name"]
            name.require(NameRules.dnsLabel)
            if valid[name.text] != nil { name.duplicate() }
            if !PodAdditions.isTokenVolume(volume.json) {
                volume.checkVolumeSource(isPersistent: false)
            }
            if errorCount == before { valid[name.text] = volume.json }
        }
        return valid
    }

    private func checkMode() {
        if !(0...0o777).contains(number) {
            invalid("must be a number between 0 and 0777 (octal), both inclusive")
        }
    }

    /// The files of a ConfigMap or Secret volume.
    func checkKeyFiles() {
        self["defaultMode"].checkMode()
        for item in self["items"].items {
            item["key"].require()
            item["path"].require(TextRules.volumeFile)
            item["mode"].checkMode()
        }
    }

    func checkDownwardFiles() {
        self["defaultMode"].checkMode()
        // Kubernetes reports these errors on the volume, without `items[n]`.
        for item in self["items"].json.elements.map({ holding($0) }) {
            item["path"].require(TextRules.volumeFile)
            item["mode"].checkMode()
            if let field: Field = item["fieldRef"].present {
                field.checkFieldReference(Self.volumeFields)
                if item["resourceFieldRef"].exists {
                    item.invalid("fieldRef and resourceFieldRef exclude each other")
                }
            } else if let resource: Field = item["resourceFieldRef"].present {
                resource["containerName"].require()
                resource.checkResourceReference()
            } else {
                item.required("each item needs fieldRef or resourceFieldRef")
            }
        }
    }

    func checkProjections() {
        self["defaultMode"].checkMode()
        var paths: Set<String> = []
        for source in self["sources"].items {
            if source.count > 1 { source.forbidden("may not specify more than 1 volume type") }
            for object in source.members(["secret", "configMap"]) {
                object["name"].require()
                object.checkKeyFiles()
            }
            source["downwardAPI"].checkDownwardFiles()
            if let token: Field = source["serviceAccountToken"].present {
                token["expirationSeconds"].within(600...4_294_967_296)
                self["path"].holding(token["path"].json).require(TextRules.volumeFile)
            }
            for item in source.keys.flatMap({ source[$0]["items"].items }) {
                let path: String = item["path"].text
                if !path.isEmpty, !paths.insert(path).inserted {
                    holding(text: path).invalid("two sources write this path")
                }
            }
        }
    }
}
