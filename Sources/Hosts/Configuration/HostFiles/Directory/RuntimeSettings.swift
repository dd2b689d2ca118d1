package import PluginParameters

/// The nodes' container runtime.
package struct RuntimeSettings: Codable, Sendable, Hashable {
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

    private enum CodingKeys: String, CodingKey {
        case cniFolder, mirrors, registries
        case kind = "runtime"
        case socketPath = "socket"
    }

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
}
