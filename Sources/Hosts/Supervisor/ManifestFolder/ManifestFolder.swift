import Basics
import Credentials
import Documents
import HTTP
import Host
package import HostFiles
import Logging
import Supervisor
import Views

/// Keeps the cluster in step with a folder: applies its objects, and deletes those that leave it.
///
/// A ConfigMap in kube-system lists what this host has applied. An object is listed before it is
/// applied and until it is deleted, so a stop at any point forgets nothing. It is deleted only if
/// it is absent from a folder that this server knows, and has read whole.
package struct ManifestFolder: Sendable {
    private static let label: String = ManifestInventories.label
    /// An unchanged folder is applied again after this time, which undoes drift.
    private static let resyncMilliseconds: UInt64 = 600_000

    private let folder: String
    private let directory: DataDirectory

    /// A missing folder is refused as a mistake, unless this server has applied it before.
    package init(_ folder: String, directory: DataDirectory) throws {
        let path: String = DataDirectory(folder).path
        guard try Files.isDirectory(path) || KnownFolder(readFrom: directory)?.root == path else {
            throw HostError("--manifests \(folder) is not a directory")
        }
        self.folder = path
        self.directory = directory
    }

    /// Works until it is cancelled. Each new problem is printed once.
    package func run() async {
        var (seen, tried): (ManifestScan?, ManifestScan?) = (nil, nil)
        var due: MonotonicTime = .now()
        var told: [String] = []
        // What was seen since the last sync, however briefly, without the files' contents.
        var outlines: [ManifestScan] = []
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            var problems: [String]
            do {
                let scan: ManifestScan = try await onThread { ManifestScan(folder) }
                // A file that is being written must not pass for one whose objects have left.
                defer { seen = scan }
                if !outlines.contains(scan.outline) { outlines.append(scan.outline) }
                guard scan == seen, scan != tried || due <= .now() else { continue }
                tried = scan
                problems = try await sync(scan, after: outlines)
                outlines = []
            } catch {
                problems = ["\(error)"]
            }
            due = .now().advanced(milliseconds: problems.isEmpty ? Self.resyncMilliseconds : 5_000)
            for problem in problems where !told.contains(problem) {
                Logger.process.warning("manifests: \(problem)")
            }
            told = problems
        }
    }

    /// Returns the problems. While there is one, nothing is deleted.
    private func sync(_ scan: ManifestScan, after outlines: [ManifestScan]) async throws -> [String]
    {
        // Reloaded: servers come and go while the folder is followed.
        let hostFiles: StoredHost = try await onThread { directory.load() }
        let api = try await AdminClient(hostFiles, user: ManifestInventories.manager)
        defer { api.connection.close() }
        let parsed = scan.parse()
        var problems: [String] = parsed.problems
        var wanted: [(file: String, target: ManifestTarget, object: JSON)] = []
        var resources: [String: JSON] = [:]
        for (file, object) in parsed.objects {
            do {
                let root: String = try ManifestTarget.root(of: object)
                if resources[root] == nil { resources[root] = try await api.call("GET", root) }
                wanted.append((file, try ManifestTarget(object, resources[root]), object))
            } catch {
                problems.append("\(file): \(error)")
            }
        }
        let (server, saved): (String?, KnownFolder?) = try await onThread {
            (try hostFiles.joined?.identity.name, try KnownFolder(readFrom: directory))
        }
        let known: KnownFolder? = saved?.noting(outlines)
        let inventories = try await ManifestInventories(server: server ?? "local", api)
        let ids = Set(wanted.map(\.target.id))
        let absent: [ManifestTarget] = inventories.own.filter { !ids.contains($0.id) }
        let absence: KnownFolder.Absence = KnownFolder.absence(from: scan, known: known)
        let left: [ManifestTarget] = absence == .foreign ? [] : absent
        let kept: [ManifestTarget] = wanted.map(\.target)
        try await inventories.write(
            kept + left, leaving: left.filter { inventories.leaving.contains($0.id) })
        for target in absent where absence == .foreign {
            let reason: String = "it is new to this server, was empty, or is another mount"
            Logger.process.warning("manifests: kept \(target.id), which \(folder) lacks: \(reason)")
        }
        // A folder becomes known only when the inventory lists nothing from another.
        let record = KnownFolder(scan, adding: left.isEmpty ? nil : known)
        if record != saved, left.isEmpty || known?.root == folder {
            do { try await onThread { try record.write(to: directory) } } catch {
                problems.append("\(error)")
            }
        }
        // Namespaces are among those without one, and go first.
        for isNamespaced in [false, true] {
            for (file, target, object) in wanted where target.isNamespaced == isNamespaced {
                do { try await api.apply(Self.marked(object), at: target.path) } catch {
                    problems.append("\(file): \(error)")
                }
            }
        }
        guard !left.isEmpty else { return problems }
        if problems.isEmpty, case .unclear(let reason) = absence { problems = [reason] }
        if problems.isEmpty { problems = try await doubts(about: scan) }
        guard problems.isEmpty else {
            return problems + ["nothing is deleted until that is solved"]
        }
        // Written before the others' lists are read: of two servers, at least one sees the other's.
        try await inventories.write(kept, leaving: left)
        let latest = try await ManifestInventories(server: server ?? "local", api)
        let refused = try await prune(left, keeping: kept, latest, api, hostFiles)
        try await inventories.write(kept, leaving: refused.map(\.target))
        if refused.isEmpty { try await onThread { try KnownFolder(scan).write(to: directory) } }
        return refused.map { "cannot delete \($0.target.id): \($0.reason)" }
    }

    /// The last look before a deletion; applying the objects may have taken long.
    private func doubts(about scan: ManifestScan) async throws -> [String] {
        try await onThread {
            if let file = scan.fileBeingWritten() { return ["\(file) is open for writing"] }
            return ManifestScan(folder) == scan ? [] : ["\(folder) is changing"]
        }
    }

    /// Returns the objects that could not be deleted.
    private func prune(
        _ targets: [ManifestTarget], keeping wanted: [ManifestTarget],
        _ inventories: ManifestInventories, _ api: AdminClient, _ hostFiles: StoredHost
    ) async throws -> [(target: ManifestTarget, reason: String)] {
        let servers: [String] = try await onThread { try KnownServers(hostFiles).all.map(\.name) }
        let others: [String: [ManifestTarget]] = try await inventories.others(among: servers)
        var reasons: [String: String] = [:]
        for target in wanted + others.values.joined() {
            for id in target.containerIDs { reasons[id] = "because \(target.id) would go with it" }
        }
        for (name, listed) in others {
            for target in listed { reasons[target.id] = "which \(name) lists" }
        }
        var refused: [(target: ManifestTarget, reason: String)] = []
        for target in targets {
            if let reason: String = reasons[target.id] {
                Logger.process.warning("manifests: kept \(target.id), \(reason)")
            } else {
                do { try await prune(target, api) } catch { refused.append((target, "\(error)")) }
            }
        }
        return refused
    }

    private static func marked(_ object: JSON) -> JSON {
        // Untyped: a view would drop the values of a wrong type, which the server has to refuse.
        var annotations: JSON = .object(
            object.path("metadata", "annotations")?.objectValue ?? JSONObject())
        annotations[label] = "applied"
        var copy: JSON = object
        copy["metadata"]?["annotations"] = annotations
        return copy
    }

    /// Leaves an object that somebody else has since made under the same name.
    private func prune(_ target: ManifestTarget, _ api: AdminClient) async throws {
        let metadata = AnyKind(try await api.call("GET", target.path) ?? .null).metadata
        guard let uid = metadata.uid.ifPresent, metadata.annotations[Self.label] != nil else {
            return
        }
        var options = MetaV1.DeleteOptions()
        options.preconditions.uid = uid
        options.propagationPolicy = "Background"
        _ = try await api.call("DELETE", target.path, body: options.json)
        Logger.process.info("manifests: deleted \(target.id)")
    }
}
