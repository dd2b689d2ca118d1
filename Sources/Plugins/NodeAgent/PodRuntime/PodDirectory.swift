package import AgentCore
import Basics
import Documents
package import Host
import Objects

/// The files of one pod on this node. See docs/internals/formats/pod-state.md.
package struct PodDirectory: Sendable {
    package let path: String

    package init(path: String) {
        self.path = path
    }

    package var volumes: String { path + "/volumes" }
    /// Exists while the sandbox is being made, when its shim may run without a network.
    package var startMarker: String { path + "/starting" }
    package var hosts: String { path + "/hosts" }

    package func containerPath(_ directory: String) -> String { path + "/containers/" + directory }
    package func logPath(container: String, attempt: Int) -> String {
        path + "/logs/\(container)/\(attempt).log"
    }

    package static func containerDirectory(name: String, attempt: Int) -> String {
        "\(name)_\(attempt)"
    }

    package func make() throws(FileError) {
        try Files.makeDirectories(path + "/containers")
        try Files.makeDirectories(path + "/logs")
        try Files.makeDirectories(volumes, mode: 0o755)
    }

    package func save(_ sandbox: PodSandbox, usesHostNetwork: Bool) throws(FileError) {
        var json: JSON = [
            "format": 1, "id": .string(sandbox.id), "namespace": .string(sandbox.namespace),
            "name": .string(sandbox.name), "ip": .string(sandbox.ip),
            "hostNetwork": .bool(usesHostNetwork),
        ]
        if !sandbox.ipv6.isEmpty { json["ipv6"] = .string(sandbox.ipv6) }
        try Files.replace(path + "/sandbox.json", with: json.bytes())
    }

    /// Nil if the record is missing or damaged. A failure to read it is an error.
    package func load() throws(FileError) -> (sandbox: PodSandbox, usesHostNetwork: Bool)? {
        guard let text = try Files.readTextIfPresent(path + "/sandbox.json"),
            let json = try? JSON.parse(Bytes(text.utf8)), json["format"]?.intValue == 1,
            let id = json["id"]?.stringValue
        else { return nil }
        let sandbox = PodSandbox(
            id: id, namespace: json["namespace"]?.stringValue ?? "",
            name: json["name"]?.stringValue ?? "", ip: json["ip"]?.stringValue ?? "",
            ipv6: json["ipv6"]?.stringValue ?? "", isReady: false)
        return (sandbox, json["hostNetwork"]?.boolValue ?? false)
    }

    package func shimPID() throws(FileError) -> Int32? {
        try Files.readTextIfPresent(path + "/shim.pid").flatMap {
            Int32($0.split(separator: "\n").first ?? "")
        }
    }

    /// What was created here, by name and attempt; `isAlive` tells whether the shim is.
    package func containers(isAlive: Bool) throws(FileError) -> [RuntimeContainer] {
        var found: [RuntimeContainer] = []
        for directory in try Files.directories(in: path + "/containers") {
            guard let container = try container(directory, isAlive: isAlive) else { continue }
            found.append(container)
        }
        return found.sorted { ($0.name, $0.attempt) < ($1.name, $1.attempt) }
    }

    package func container(_ directory: String, isAlive: Bool) throws(FileError)
        -> RuntimeContainer?
    {
        let base = containerPath(directory)
        guard let text = try Files.readTextIfPresent(base + "/container.json"),
            let json = try? JSON.parse(Bytes(text.utf8)), json["format"]?.intValue == 1,
            let name = json["name"]?.stringValue, let attempt = json["attempt"]?.intValue
        else { return nil }
        var container = RuntimeContainer(
            id: json["id"]?.stringValue ?? "", sandbox: json["sandbox"]?.stringValue ?? "",
            name: name, attempt: Int(attempt), image: json["image"]?.stringValue ?? "",
            state: .created, startedAt: "")
        guard let state = try Files.readTextIfPresent(base + "/state") else { return container }
        var fields: [Substring: Substring] = [:]
        for line in state.split(separator: "\n") {
            guard let space = line.firstIndex(of: " ") else { continue }
            fields[line[..<space]] = line[line.index(after: space)...]
        }
        container.startedAt = fields["started"].map(String.init) ?? ""
        if try Files.isPresent(base + "/stopped") {
            container.state = .lost
        } else if let code = fields["code"].flatMap({ Int32($0) }) {
            container.state = .exited(
                code: code, finishedAt: fields["finished"].map(String.init) ?? "")
            container = ended(container)
        } else {
            container.state = isAlive ? .running : .lost
        }
        return container
    }

    package func save(_ container: RuntimeContainer) throws(FileError) {
        let directory = Self.containerDirectory(name: container.name, attempt: container.attempt)
        let json: JSON = [
            "format": 1, "id": .string(container.id), "sandbox": .string(container.sandbox),
            "name": .string(container.name), "attempt": .integer(Int64(container.attempt)),
            "image": .string(container.image),
        ]
        try Files.replace(containerPath(directory) + "/container.json", with: json.bytes())
    }

}
