import Basics
import CRI
import Documents
import Host
package import PodRuntime
package import Supervisor

/// The nodes' container runtime, remembered in `DATA-DIR/runtime.json`.
package struct RuntimeSettings: Sendable, Hashable {
    package enum Kind: String, Sendable, CaseIterable {
        case containerd, process, cri, simulated
    }

    /// What the flags ask for. A `kind` replaces all remembered settings.
    package struct Request: Sendable {
        package var kind: Kind?
        package var socketPath: String?
        package var cniFolder: String?
        package var mirrors: [RegistryMirror] = []

        package init() {}
    }

    private static let formatVersion: Int64 = 1

    package var kind: Kind = .process
    package var socketPath: String = ""
    /// Where the agent keeps a CNI configuration for the runtime at that socket.
    package var cniFolder: String?
    package var mirrors: [RegistryMirror] = []

    /// The settings for a run of `martlet up`, checked against this host.
    package static func resolve(
        _ request: Request, in directory: DataDirectory
    ) throws(CommandError) -> RuntimeSettings {
        let stored: RuntimeSettings = try read(directory)
        var settings: RuntimeSettings = request.kind.map { RuntimeSettings(kind: $0) } ?? stored
        if let path = request.socketPath { settings.socketPath = path }
        if let folder = request.cniFolder { settings.cniFolder = folder }
        if !request.mirrors.isEmpty { settings.mirrors = request.mirrors }
        try settings.check()
        if settings.kind != stored.kind, hasRunningPods(directory) {
            throw CommandError(
                "pods of the \(stored.kind) runtime may still be running; start the cluster"
                    + " without --runtime and stop it before you change the runtime")
        }
        return settings
    }

    private func check() throws(CommandError) {
        guard mirrors.isEmpty || kind == .containerd else {
            throw CommandError("--registry-mirror needs --runtime containerd")
        }
        guard cniFolder == nil || kind == .cri else {
            throw CommandError("--write-cni-config needs --runtime cri")
        }
        guard socketPath.isEmpty == (kind != .cri) else {
            throw CommandError("--runtime cri and --container-runtime-endpoint need each other")
        }
        if kind == .cri, !Files.exists(socketPath) {
            throw CommandError("--container-runtime-endpoint: there is no socket \(socketPath)")
        }
        if kind == .containerd, let obstacle = Containerd.obstacle() {
            throw CommandError("--runtime containerd: \(obstacle)")
        }
    }

    /// An orderly stop removes the link to containerd's socket, and the shims' sockets.
    private static func hasRunningPods(_ directory: DataDirectory) -> Bool {
        for node in (try? directory.readLayout())?.nodes ?? [] {
            let path: String = directory.nodePath(node)
            if (try? Files.names(path))?.contains("containerd.sock") == true { return true }
            let pods: [String] = (try? Files.names(path + "/pods")) ?? []
            if pods.contains(where: { Files.exists("\(path)/pods/\($0)/shim.sock") }) {
                return true
            }
        }
        return false
    }

    package static func read(_ directory: DataDirectory) throws(CommandError) -> RuntimeSettings {
        let path: String = directory.path + "/runtime.json"
        guard Files.exists(path) else { return RuntimeSettings() }
        let bytes: Bytes = try Files.load(path)
        guard let json = try? JSON.parse(bytes), let format = json["format"]?.intValue else {
            throw CommandError("\(path) is not JSON with a format number")
        }
        guard format <= formatVersion else {
            throw CommandError(
                "\(path): format \(format) is newer than this martlet understands",
                exitCode: FatalExit.foreignDirectory.rawValue)
        }
        let listed: [JSON] = json["mirrors"]?.elements ?? []
        let mirrors: [RegistryMirror] = listed.compactMap { RegistryMirror($0.stringValue ?? "") }
        guard let kind = Kind(rawValue: json["runtime"]?.stringValue ?? ""),
            mirrors.count == listed.count
        else { throw CommandError("\(path): bad runtime or mirrors") }
        return RuntimeSettings(
            kind: kind, socketPath: json["socket"]?.stringValue ?? "",
            cniFolder: json["cniFolder"]?.stringValue, mirrors: mirrors)
    }

    package func write(to directory: DataDirectory) throws(CommandError) {
        guard try Self.read(directory) != self else { return }
        var json: JSON = [
            "format": .integer(Self.formatVersion), "runtime": .string(kind.rawValue),
            "socket": .string(socketPath),
            "mirrors": .array(mirrors.map { .string($0.description) }),
        ]
        json["cniFolder"] = cniFolder.map(JSON.string)
        try Files.save(directory.path + "/runtime.json", json.bytes() + [0x0a], mode: 0o600)
    }
}
