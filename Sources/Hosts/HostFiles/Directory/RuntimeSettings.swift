import Documents
package import Host
package import PluginParameters

/// The nodes' container runtime, remembered in `DATA-DIR/runtime.json`.
package struct RuntimeSettings: Sendable, Hashable {
    package enum Kind: String, Codable, Sendable, CaseIterable {
        case containerd, process, cri, simulated
    }

    /// What the flags ask for. A `kind` replaces all remembered settings.
    package struct Request: Codable, Sendable, Equatable {
        package var kind: Kind?
        package var socketPath: String?
        package var cniFolder: String?
        package var mirrors: [RegistryMirror] = []
        package var registries: String?

        package init() {}
    }

    private static let formatVersion: Int64 = 1

    package var kind: Kind = .process
    package var socketPath: String = ""
    /// Where the agent keeps a CNI configuration for the runtime at that socket.
    package var cniFolder: String?
    package var mirrors: [RegistryMirror] = []
    /// The path of a file in the format of k3s's `registries.yaml`.
    package var registries: String?

    package init(
        kind: Kind = .process, socketPath: String = "", cniFolder: String? = nil,
        mirrors: [RegistryMirror] = []
    ) {
        (self.kind, self.socketPath) = (kind, socketPath)
        (self.cniFolder, self.mirrors) = (cniFolder, mirrors)
    }

    /// What holds after this request.
    package func applying(_ request: Request) -> RuntimeSettings {
        var settings: RuntimeSettings = request.kind.map { RuntimeSettings(kind: $0) } ?? self
        if let path = request.socketPath { settings.socketPath = path }
        if let folder = request.cniFolder { settings.cniFolder = folder }
        if !request.mirrors.isEmpty { settings.mirrors = request.mirrors }
        if let file = request.registries { settings.registries = file }
        return settings
    }

    /// The request that gives exactly these settings.
    package var request: Request {
        var request = Request()
        (request.kind, request.socketPath) = (kind, socketPath.isEmpty ? nil : socketPath)
        (request.cniFolder, request.mirrors, request.registries) = (cniFolder, mirrors, registries)
        return request
    }

    static func file(in directory: DataDirectory) -> StateFile<RuntimeSettings> {
        StateFile(directory.path + "/runtime.json", formatMax: formatVersion, parse: parse)
    }

    private static func parse(_ json: JSON) throws -> RuntimeSettings {
        let listed: [String] = try json.optionalField("mirrors", \.allStrings) ?? []
        let mirrors: [RegistryMirror] = listed.compactMap { RegistryMirror($0) }
        guard let kind = Kind(rawValue: json["runtime"]?.stringValue ?? ""),
            mirrors.count == listed.count
        else { throw HostError("bad runtime or mirrors") }
        var settings = RuntimeSettings(
            kind: kind, socketPath: try json.optionalField("socket", \.stringValue) ?? "",
            cniFolder: try json.optionalField("cniFolder", \.stringValue), mirrors: mirrors)
        settings.registries = try json.optionalField("registries", \.stringValue)
        return settings
    }

    package func write(to directory: DataDirectory) throws(HostError) {
        guard try Self.file(in: directory).get() ?? RuntimeSettings() != self else { return }
        var json: JSON = [
            "format": .integer(Self.formatVersion), "runtime": .string(kind.rawValue),
            "socket": .string(socketPath),
            "mirrors": .array(mirrors.map { .string($0.description) }),
        ]
        json["cniFolder"] = cniFolder.map(JSON.string)
        json["registries"] = registries.map(JSON.string)
        try Files.save(directory.path + "/runtime.json", json.bytes() + [0x0a], mode: 0o600)
    }
}
