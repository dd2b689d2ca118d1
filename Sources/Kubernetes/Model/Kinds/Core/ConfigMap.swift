import Documents
public import Objects

extension ResourceKind {
    public static let configMap: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ConfigMap", plural: "configmaps", shortNames: ["cm"]
    ) { rules in
        rules.validate = { map in
            for (key, entry) in map["data"].entries where map["binaryData"][key].exists {
                entry.holding(text: key).invalid("duplicate of key present in binaryData")
            }
            let size: Int =
                map["data"].checkDataKeys(isBase64: false)
                + map["binaryData"].checkDataKeys(isBase64: true)
            if size > Field.dataBytesMax { map[key: ""].tooLong(Field.dataBytesMax) }
        }
        rules.validateUpdate = { $0.checkImmutableData(old: $1.old) }
        rules.table = .configMap
    }
}

extension ValidatedField {
    static let dataBytesMax: Int = 1024 * 1024

    /// Checks the keys of a ConfigMap's or Secret's data and returns the size of the values.
    func checkDataKeys(isBase64: Bool) -> Int {
        var size: Int = 0
        for (key, entry) in entries {
            entry.holding(text: key).check(NameRules.configKey)
            let padding: Int = entry.text.utf8.suffix(2).count { $0 == UInt8(ascii: "=") }
            size += isBase64 ? entry.count / 4 * 3 - padding : entry.count
        }
        return size
    }

    func checkImmutableData(old: JSON) {
        guard old["immutable"] == true else { return }
        for key in ["immutable", "data", "binaryData"] where self[key].differs(from: old[key]) {
            self[key].forbidden("field is immutable when `immutable` is set")
        }
    }
}

extension TablePrinter {
    static let configMap = TablePrinter(
        [.name, TableColumn("Data", "Number of entries."), .age]
    ) { object, now in
        [
            name(object), .integer(count(object["data"]) + count(object["binaryData"])),
            age(object, now),
        ]
    }.reading([keys(of: "data"), keys(of: "binaryData")])
}
