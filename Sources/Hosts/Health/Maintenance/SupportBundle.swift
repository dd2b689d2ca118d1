package import Basics
import Documents
import Glibc
import Host
package import HostFiles
import Kinds
import Objects
package import Store

/// An archive of what helps to find a fault, without secrets of its own: it holds only what
/// is listed here, and what the caller adds.
package struct SupportBundle {
    private static let logBytesMax: Int = 4 << 20
    private static let settings: [String] = ["cluster.json", "host.json", "servers.json"]
    private static let hiddenKeys: Set<String> = [
        "secret", "proof", "remote", "password", "mirrors", "settings", "clusterSettings",
        "chosenTokens", "wireGuard",
    ]

    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    private var files: [String: Bytes] = [:]

    /// Collects the version, the settings and the ends of Martlet's own logs.
    package init(_ hostFiles: StoredHost) throws {
        self.hostFiles = hostFiles
        _ = try hostFiles.layout
        add("version.txt", "\(MartletVersion.text)\n\(Files.kernelText("/proc/version") ?? "")")
        for name in Self.settings where Files.exists("\(directory.path)/\(name)") {
            let json: JSON? = try? JSON.parse(try Files.load("\(directory.path)/\(name)"))
            files[name] = json.map { Self.redacted($0).bytes() } ?? Bytes("not valid JSON".utf8)
        }
        for folder in try Files.names(directory.path) {
            for name in ["server.log", "agent.log", "network.log"] {
                files["logs/\(folder)-\(name)"] = Self.tail("\(directory.path)/\(folder)/\(name)")
            }
        }
    }

    package mutating func add(_ name: String, _ text: String) { files[name] = Bytes(text.utf8) }

    /// `name` may have folders.
    package mutating func add(_ name: String, _ bytes: Bytes) { files[name] = bytes }

    /// Adds the store's members, and the states of Nodes and pods without their specs or messages.
    package mutating func addState(
        _ status: StoreStatus, reading range: (RangeRequest) async throws -> RangeResponse
    ) async throws {
        let members: [String] = status.members.map { member in
            let role: String = member.id == status.leaderID ? "leader" : "follower"
            return "\(member.name): \(member.isLearner ? "learner" : role)\n"
        }
        add(
            "store.txt",
            "revision \(status.revision), term \(status.term), \(status.fileBytesInUse) bytes,"
                + " alarms \(status.alarms)\n" + members.joined())
        for (kind, name) in [(ResourceKind.node, "nodes.jsonl"), (.pod, "pods.jsonl")] {
            var whole = RangeRequest(kind.prefix())
            whole.isSerializable = true
            var pages = RangePages(whole, isPinned: false)
            while let request: RangeRequest = pages.request {
                let page: RangeResponse = try await range(request)
                for found in page.keyValues {
                    guard let json = try? StoredValue(found.value).decode() else { continue }
                    var line: JSON = ["key": .string(found.key.readable)]
                    line["node"] = json.path("spec", "nodeName")
                    line["status"] = json["status"].map { Self.redacted($0, hiding: ["message"]) }
                    files[name, default: []] += line.bytes() + [0x0a]
                }
                pages.advance(past: page)
            }
        }
    }

    /// Writes a gzipped tar archive, whole or not at all.
    package func save(to path: String) throws {
        let scratch: String = "\(DataDirectory(path).path).\(getpid()).scratch"
        try Files.ensureDirectory(scratch, mode: 0o700)
        defer { Files.remove(scratch) }
        for (name, bytes) in files {
            let folder: String = name.split(separator: "/").dropLast().joined(separator: "/")
            try Files.makeDirectories("\(scratch)/martlet-support/\(folder)")
            try Files.write(bytes, to: "\(scratch)/martlet-support/\(name)")
        }
        let result: HostProgram.Result = try HostProgram.runBlocking(
            "tar", ["-czf", scratch + "/bundle", "-C", scratch, "martlet-support"],
            within: .seconds(600))
        guard result.status == 0 else { throw HostError(result.errorText) }
        Files.setMode(scratch + "/bundle", 0o600)
        try Files.rename(scratch + "/bundle", to: path)
    }

    private static func redacted(_ json: JSON, hiding keys: Set<String> = hiddenKeys) -> JSON {
        if let items = json.arrayValue { return .array(items.map { redacted($0, hiding: keys) }) }
        var copy: JSON = json
        for member in json.objectValue ?? JSONObject() {
            copy[member.key] =
                keys.contains(member.key) ? "(hidden)" : redacted(member.value, hiding: keys)
        }
        return copy
    }

    private static func tail(_ path: String) -> Bytes? {
        let file: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var bytes = Bytes(repeating: 0, count: logBytesMax)
        let start: Int = max(0, lseek(file, 0, SEEK_END) - logBytesMax)
        let count: Int = unsafe pread(file, &bytes, logBytesMax, start)
        return Bytes(bytes.prefix(max(0, count)))
    }
}
