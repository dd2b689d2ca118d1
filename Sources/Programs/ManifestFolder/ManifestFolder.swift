import Basics
import Documents
import HTTP
import History
import Host
import Joining
import Objects
package import Settings
import Supervisor

/// Keeps the cluster in step with a folder: applies its objects, and deletes those that leave it.
///
/// A ConfigMap in kube-system lists what this host has applied. An object is listed before it is
/// applied and until it is deleted, so a stop at any point forgets nothing.
package struct ManifestFolder: Sendable {
    private static let manager: String = "martlet-manifests"
    private static let inventories: String = "/api/v1/namespaces/kube-system/configmaps"
    private static let label: String = "martlet.io/manifests"
    /// An unchanged folder is applied again after this time, which undoes drift.
    private static let resyncMilliseconds: UInt64 = 600_000

    private let folder: String
    private let directory: DataDirectory

    package init(_ folder: String, directory: DataDirectory) throws {
        guard Files.isDirectory(folder) else {
            throw CommandError("--manifests \(folder) is not a directory")
        }
        self.folder = folder
        self.directory = directory
    }

    /// Works until it is cancelled. Each new problem is printed once.
    package func run() async {
        var (seen, tried): ([String: Bytes]?, [String: Bytes]?) = (nil, nil)
        var due: MonotonicTime = .now()
        var told: [String] = []
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            var problems: [String]
            do {
                let files: [String: Bytes] = try await onThread { try Self.read(folder, depth: 0) }
                // A file that is being written must not pass for one whose objects have left.
                defer { seen = files }
                guard files == seen, files != tried || due <= .now() else { continue }
                tried = files
                problems = try await sync(files)
            } catch {
                problems = ["\(error)"]
            }
            due = .now().advanced(milliseconds: problems.isEmpty ? Self.resyncMilliseconds : 5_000)
            for problem in problems where !told.contains(problem) { say("manifests: \(problem)") }
            told = problems
        }
    }

    private static func read(_ folder: String, depth: Int) throws -> [String: Bytes] {
        guard depth < 16 else { throw CommandError("\(folder) is nested too deeply") }
        var files: [String: Bytes] = [:]
        for name in try Files.names(folder) where !name.hasPrefix(".") {
            let path: String = "\(folder)/\(name)"
            if Files.isDirectory(path) {
                files.merge(try read(path, depth: depth + 1)) { first, _ in first }
            } else if UserFile.isManifest(name) {
                files[path] = try Files.load(path)
            }
        }
        return files
    }

    /// Returns the problems. While there is one, nothing is deleted.
    private func sync(_ files: [String: Bytes]) async throws -> [String] {
        let api = try await AdminClient(directory, user: Self.manager)
        defer { api.connection.close() }
        var problems: [String] = []
        var wanted: [(file: String, target: ManifestTarget, object: JSON)] = []
        var resources: [String: JSON] = [:]
        for (file, bytes) in files.sorted(by: { $0.key < $1.key }) {
            var objects: [JSON] = []
            do { objects = try Manifests.parse(bytes) } catch {
                problems.append("\(file): \(error.message)")
            }
            for object in objects {
                do {
                    let root: String = try ManifestTarget.root(of: object)
                    if resources[root] == nil { resources[root] = try await api.call("GET", root) }
                    wanted.append((file, try ManifestTarget(object, resources[root]), object))
                } catch {
                    problems.append("\(file): \(error)")
                }
            }
        }
        let name: String =
            "\(Self.manager)-\(try HostSettings.read(directory)?.identity.name ?? "local")"
        var listed: [String: [ManifestTarget]] = try await readInventories(api)
        let ids = Set(wanted.map(\.target.id))
        let left: [ManifestTarget] = (listed.removeValue(forKey: name) ?? []).filter {
            !ids.contains($0.id)
        }
        try await write(wanted.map(\.target) + left, name, api)
        // Namespaces are among those without one, and go first.
        for isNamespaced in [false, true] {
            for (file, target, object) in wanted where target.isNamespaced == isNamespaced {
                do { try await apply(Self.marked(object), at: target.path, api) } catch {
                    problems.append("\(file): \(error)")
                }
            }
        }
        guard problems.isEmpty, !left.isEmpty else { return problems }
        let elsewhere = Set(listed.values.joined().map(\.id))
        for target in left where !elsewhere.contains(target.id) { try await prune(target, api) }
        try await write(wanted.map(\.target), name, api)
        return []
    }

    private static func marked(_ object: JSON) -> JSON {
        var annotations: JSON = .object(
            object.path("metadata", "annotations")?.objectValue ?? JSONObject())
        annotations[label] = "applied"
        var copy: JSON = object
        copy["metadata"]?["annotations"] = annotations
        return copy
    }

    private func apply(_ object: JSON, at path: String, _ api: AdminClient) async throws {
        _ = try await api.call(
            "PATCH", "\(path)?fieldManager=\(Self.manager)&force=true&fieldValidation=Strict",
            type: "application/apply-patch+yaml", body: object)
    }

    /// Leaves an object that somebody else has since made under the same name.
    private func prune(_ target: ManifestTarget, _ api: AdminClient) async throws {
        guard let metadata = try await api.call("GET", target.path)?["metadata"],
            let uid = metadata["uid"],
            metadata.path("annotations", Self.label) != nil
        else { return }
        let options: JSON = ["preconditions": ["uid": uid], "propagationPolicy": "Background"]
        _ = try await api.call("DELETE", target.path, body: options)
        say("manifests: deleted \(target.id)")
    }

    private func readInventories(_ api: AdminClient) async throws -> [String: [ManifestTarget]] {
        let list: JSON? = try await api.call(
            "GET", "\(Self.inventories)?labelSelector=\(Self.label)")
        var found: [String: [ManifestTarget]] = [:]
        for item in list?["items"]?.elements ?? [] {
            guard item.path("data", "format") == "1" else {
                throw CommandError("a ConfigMap with the label \(Self.label) has an unknown format")
            }
            found[item.path("metadata", "name")?.stringValue ?? ""] =
                (item.path("data", "objects")?.stringValue ?? "").split(separator: "\n")
                .map { ManifestTarget(path: String($0)) }
        }
        return found
    }

    private func write(_ targets: [ManifestTarget], _ name: String, _ api: AdminClient) async throws
    {
        var inventory: JSON = ["apiVersion": "v1", "kind": "ConfigMap"]
        var labels: JSON = [:]
        labels[Self.label] = "true"
        inventory["metadata"] = ["name": .string(name), "labels": labels]
        let paths: String = Set(targets.map(\.path)).sorted().joined(separator: "\n")
        inventory["data"] = ["format": "1", "objects": .string(paths)]
        try await apply(inventory, at: "\(Self.inventories)/\(name)", api)
    }
}
