import Documents
package import Host

/// `DATA-DIR/flags.json`: the flags and the environment of a local cluster's last start, which
/// `martlet start` repeats, or the flags of a joined host's last start.
/// Nothing in it depends on the folder from which the cluster is started again.
package struct RememberedFlags: Codable, Sendable, Equatable {
    private static let formatVersion: Int64 = 1

    /// The kinds of file that can state a setting.
    package enum Origin: String, Codable, Sendable {
        case configFile = "config"
        case kindFile = "kind-config"
    }

    package var flags: [GivenFlag] = []
    /// What the relative paths in the file of `--config` start from.
    package var configFolder: String?
    package var environment: RememberedEnvironment = RememberedEnvironment { _ in nil }
    /// By flag, the file that stated a setting which goes when the file no longer does.
    package var origins: [String: Origin]?

    /// Their paths must be absolute.
    package init(flags: [GivenFlag] = []) { self.flags = flags }

    private init(json: JSON) throws {
        for entry in try json.optionalField("flags", \.arrayValue) ?? [] {
            guard let text = entry.stringValue, text.hasPrefix("--"), text != "--" else {
                throw HostError("bad flags")
            }
            flags.append(GivenFlag(written: text))
        }
        configFolder = try json.optionalField("configFolder", \.stringValue)
        if let stated: JSONObject = try json.optionalField("origins", \.objectValue) {
            let known = stated.compactMap { member in
                member.value.stringValue.flatMap(Origin.init).map { (member.key, $0) }
            }
            origins = Dictionary(known) { $1 }
        }
        let variables = try json.optionalField("environment", \.objectValue) ?? JSONObject()
        guard variables.allSatisfy({ $0.value.stringValue != nil }) else {
            throw HostError("bad environment")
        }
        environment = RememberedEnvironment { variables[$0]?.stringValue }
    }

    /// Adds a flag that holds although it was not given.
    package mutating func add(_ flag: GivenFlag) { flags.append(flag) }

    /// The same, less the flags with these names.
    package func without(_ names: Set<String>) -> RememberedFlags {
        var rest = self
        rest.flags = flags.filter { !names.contains($0.name) }
        return rest
    }

    /// Names the flags that the directory last ran with, and that are not among these.
    package func note(after last: StoredHost) -> String? {
        switch last.flagsFile {
        case .absent: return nil
        case .unreadable(let error): return "warning: the last start's flags are lost: \(error)"
        case .present(let last):
            let dropped: [String] = last.without(flags.names).flags.map(\.description)
            guard !dropped.isEmpty else { return nil }
            return "note: this cluster last ran with \(dropped.joined(separator: " "))"
        }
    }

    package func write(to directory: DataDirectory) throws(HostError) {
        guard (try? directory.load().remembered) != self else { return }
        var json: JSON = [
            "format": .integer(Self.formatVersion),
            "flags": .array(flags.map { .string($0.description) }),
        ]
        json["configFolder"] = configFolder.map(JSON.string)
        for (name, origin) in (origins ?? [:]).sorted(by: { $0.key < $1.key }) {
            json.set(.string(origin.rawValue), at: "origins", name)
        }
        for (name, value) in environment.values.sorted(by: <) {
            json.set(.string(value), at: "environment", name)
        }
        try Files.save(Self.path(in: directory), json.bytes() + [0x0a], mode: 0o600)
    }

    static func file(in directory: DataDirectory) -> StateFile<RememberedFlags> {
        StateFile(path(in: directory), formatMax: formatVersion) { try RememberedFlags(json: $0) }
    }

    private static func path(in directory: DataDirectory) -> String {
        directory.path + "/flags.json"
    }
}
