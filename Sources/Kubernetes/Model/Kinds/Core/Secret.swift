import Documents
public import Objects

extension ResourceKind {
    public static let secret: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Secret", plural: "secrets"
    ) { rules in
        rules.defaults = applyDefaults
        rules.validate = validate
        rules.validateUpdate = { secret, update in
            secret.immutable(["type"], update.old)
            secret.checkImmutableData(old: update.old)
        }
        rules.selectableFields = ["type"]
        rules.table = .secret
    }
}

/// `stringData` is write-only and moves into `data`.
private func applyDefaults(_ secret: inout JSON) {
    Defaults.set(&secret, "type", "Opaque")
    guard let plain: JSONObject = secret["stringData"]?.objectValue else { return }
    secret["stringData"] = nil
    secret.update("data") { data in
        for entry in plain {
            data[entry.key] = .string(Base64.encode((entry.value.stringValue ?? "").utf8))
        }
    }
}

private func validate(_ secret: Field) {
    let data: Field = secret["data"]
    if data.checkDataKeys(isBase64: true) > Field.dataBytesMax { data.tooLong(Field.dataBytesMax) }
    switch secret["type"].text {
    case "kubernetes.io/dockercfg": validateJSON(data[key: ".dockercfg"])
    case "kubernetes.io/dockerconfigjson": validateJSON(data[key: ".dockerconfigjson"])
    case "kubernetes.io/tls": for key in ["tls.crt", "tls.key"] { data[key: key].requirePresent() }
    case "kubernetes.io/ssh-auth": data[key: "ssh-privatekey"].require()
    case "kubernetes.io/basic-auth":
        let keys: [String] = ["username", "password"]
        for key in keys where data.members(keys).isEmpty { data[key: key].required() }
    case "kubernetes.io/service-account-token":
        secret["metadata"]["annotations"][key: "kubernetes.io/service-account.name"].require()
    default: return
    }
}

private func validateJSON(_ entry: Field) {
    guard entry.exists else { return entry.required() }
    if (try? JSON.parse(Base64.decode(entry.text).get()))?.objectValue == nil {
        entry.holding("<redacted>").invalid("must be a JSON object")
    }
}

extension TablePrinter {
    static let secret = TablePrinter(
        [
            .name, TableColumn("Type", "What the data is for."),
            TableColumn("Data", "Number of entries."), .age,
        ]
    ) { object, now in
        [
            name(object), text(object["type"]?.stringValue), .integer(count(object["data"])),
            age(object, now),
        ]
    }.reading([["type"], keys(of: "data")])
}
