import Documents
import Host

/// The settings of etcd's `--config-file`, as values of its flags.
struct EtcdConfigFile {
    /// By the flag's name.
    private(set) var values: [String: String] = [:]
    private(set) var unknownKeys: [String] = []
    private(set) var problems: Problems = Problems()
    private let path: String

    /// The flags that a section's keys stand for have this prefix.
    private static let sections: [String: String] = [
        "client-transport-security": "", "peer-transport-security": "peer-",
    ]
    /// Go's durations, which the file gives in nanoseconds.
    private static let durations: [String] = [
        "corrupt-check-time", "watch-progress-notify-interval",
    ]

    init(path: String) throws(EtcdFlags.Failure) {
        self.path = path
        let json: JSON
        do {
            json = try ConfigDocument.parse(try Files.read(path))
        } catch {
            throw EtcdFlags.Failure(description: "--config-file \(path): \(error)")
        }
        try read(json, prefix: "", of: path)
    }

    private mutating func read(_ json: JSON, prefix: String, of place: String)
        throws(EtcdFlags.Failure)
    {
        guard let members = json.isNull ? JSONObject() : json.objectValue else {
            throw EtcdFlags.Failure(description: "\(place): expected lines of the form key: value")
        }
        for member in members where !member.value.isNull {
            if let inner = Self.sections[member.key] {
                try read(member.value, prefix: inner, of: "\(path): \(member.key)")
                continue
            }
            let names: [String] = [prefix + member.key, Self.certificateFlag(member.key, prefix)]
            guard let flag = names.lazy.compactMap(EtcdFlag.named).first else {
                // A misspelt security setting or section would leave the store open.
                if place != path && member.value != "" || member.value.objectValue != nil {
                    problems.add("\(place): \(member.key) is no setting of etcd")
                } else {
                    unknownKeys.append(member.key)
                }
                continue
            }
            do {
                let text: String = try text(of: member.value, flag)
                if !text.isEmpty { values[flag.name] = text }
            } catch {
                problems.add(error.description)
            }
        }
    }

    /// `allowed-cn` among the peers' settings is `--peer-cert-allowed-cn`.
    private static func certificateFlag(_ key: String, _ prefix: String) -> String {
        (prefix.isEmpty ? "client-" : prefix) + (key.hasPrefix("allowed-") ? "cert-" : "") + key
    }

    private func text(of value: JSON, _ flag: EtcdFlag) throws(EtcdFlags.Failure) -> String {
        if let text = value.stringValue { return text }
        if let isOn = value.boolValue {
            // YAML reads `proxy: off` so.
            return flag.isSwitch || isOn ? String(isOn) : ""
        }
        if let number = value.intValue {
            guard Self.durations.contains(flag.name) else { return String(number) }
            return number == 0 ? "" : "\(number)ns"
        }
        if let list = value.arrayValue, list.allSatisfy({ $0.stringValue != nil }) {
            return list.compactMap(\.stringValue).joined(separator: ",")
        }
        guard flag.use == .ignored else {
            throw EtcdFlags.Failure(description: "\(path): \(flag.name) must be a single value")
        }
        return String(decoding: value.bytes(), as: UTF8.self)
    }
}
