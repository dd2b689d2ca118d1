import Basics
import CustomResources
import Documents
import FieldManagement
import Identity
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

extension HistoryRequest {
    typealias Placed = (kind: ResourceKind, name: ObjectName, json: JSON)

    /// Shared with `kubectl apply --server-side`, so the two can be used in turn.
    static let applyManager: String = "kubectl"

    /// A forced server-side apply of all objects in one commit.
    func apply(_ manifests: [JSON]) async throws(APIError) -> JSON {
        let (isDryRun, showsSecrets) = (try query.flag("dryRun"), try query.flag("showSecrets"))
        guard store.commitsWhole || manifests.count <= 1 else {
            throw APIError(
                code: 400, reason: "NotAtomic",
                message: "an atomic apply of several objects is not supported on an external "
                    + "etcd; use kubectl apply")
        }
        return try await applied(manifests, isDryRun: isDryRun).json(showsSecrets: showsSecrets)
    }

    /// `definesKinds` is for a dry run: the definitions among the manifests count for the others.
    func applied(
        _ manifests: [JSON], isDryRun: Bool, manager: String = applyManager,
        definesKinds: Bool = false
    ) async throws(APIError) -> StagedCommit {
        guard !manifests.isEmpty else { throw .badRequest("there are no objects to apply") }
        guard manifests.count <= StagedCommit.objectsMax else {
            throw .tooLarge("an atomic apply takes at most \(StagedCommit.objectsMax) objects")
        }
        func isLate(_ json: JSON) -> Bool { definesKinds && Self.kind(of: json, or: []) == nil }
        let objects: [Placed] = try place(manifests.filter { !isLate($0) })
        let replaces: Bool = try query.flag("replace")
        guard isDryRun || !replaces else {
            throw .badRequest("replace is only for a dry run")
        }
        for _ in 0..<StagedCommit.attemptsMax {
            let past = try await Past(store)
            let commit = StagedCommit(self, manager: manager, isDryRun: isDryRun)
            var budget: SizeBudget = .apply
            try await stage(objects, as: manager, past, in: commit, &budget)
            if objects.count < manifests.count {
                let defined: [ResourceKind] = commit.changes.compactMap(\.after)
                    .filter { $0.kind == .customResourceDefinition }
                    .flatMap { ResourceKind.unregistered($0) }
                let late: [Placed] = try place(manifests.filter(isLate), defined: defined)
                try await stage(late, as: manager, past, in: commit, &budget)
            }
            if try await commit.commit() { return commit }
        }
        throw StagedCommit.contended
    }

    private func stage(
        _ objects: [Placed], as manager: String, _ past: Past, in commit: StagedCommit,
        _ budget: inout SizeBudget
    ) async throws(APIError) {
        // An editor previews the whole object, which may lack fields of other managers.
        let replaces: Bool = try query.flag("replace")
        for (kind, name, json) in objects {
            guard !budget.isSpent else {
                throw .tooLarge(
                    "the stored and new objects of an atomic apply are limited to "
                        + "\(SizeBudget.apply.bytes >> 20) MiB and \(SizeBudget.apply.values) "
                        + "values together")
            }
            do throws(APIError) {
                let mayRead: Bool = try await caller.may(name.access("get"))
                touched?.add("patch", name) { $0.isAllowed = mayRead }
                guard mayRead else { throw name.access("get").refusal(user) }
                let old: Object? = try await past.object(name, at: past.newest)?.presented(as: kind)
                if old != nil { touched?.add("get", name) }
                if old != nil, try query.flag("createOnly") {
                    throw .alreadyExists(kind, name.name)
                }
                let whole: JSON =
                    replaces
                    ? kind.toStorage(try RequestBody.conform(json, expected: kind).json)
                    : try await merge(json, kind, into: old, as: manager)
                let new = Object(kind: name.kind, json: whole)
                try await commit.add(
                    new, over: old, isApply: true, requestKind: kind, manifest: json)
                for object in [old, commit.changes.last?.after] {
                    budget.charge(object?.json ?? .null)
                }
            } catch {
                var named: APIError = error
                named.message = "\(name): \(error.message)"
                throw named
            }
        }
    }

    private static func kind(of json: JSON, or defined: [ResourceKind]) -> ResourceKind? {
        let (version, type) = (json["apiVersion"]?.stringValue, json["kind"]?.stringValue)
        return Kinds.find(apiVersion: version ?? "", kind: type ?? "")
            ?? defined.first { $0.apiVersion == version && $0.kind == type }
    }

    /// Finds each object's kind and namespace, and sorts them for admission.
    func place(_ manifests: [JSON], defined: [ResourceKind] = []) throws(APIError) -> [Placed] {
        let fallback: String = try query.namespace()
        var seen: Set<Bytes> = []
        var result: [Placed] = []
        for var json in manifests {
            let (version, type) = (json["apiVersion"]?.stringValue, json["kind"]?.stringValue)
            guard let kind: ResourceKind = Self.kind(of: json, or: defined), kind.isStored else {
                throw .badRequest(
                    "no matches for kind \"\(type ?? "")\" in version \"\(version ?? "")\"; "
                        + "a CustomResourceDefinition must be applied before its objects")
            }
            let given = Object(kind: kind, json: json)
            let choices: [String] = [given.namespace, fallback].filter { !$0.isEmpty }
            let name = ObjectName(kind, namespace: choices.first ?? "default", name: given.name)
            let written: JSON = given.metadata["namespace"] ?? .null
            guard written.isNull || written.stringValue != nil,
                !(name.namespace + name.name).utf8.contains(UInt8(ascii: "/"))
            else { throw .badRequest("\(name): the name or namespace is not valid") }
            if kind.isNamespaced, name.namespace != fallback, try query.flag("enforceNamespace") {
                throw .badRequest(
                    "\(name): its namespace \"\(name.namespace)\" does not match \"\(fallback)\"")
            }
            guard seen.insert(name.key).inserted else {
                throw .badRequest("\(name) appears more than once")
            }
            json.set(kind.isNamespaced ? .string(name.namespace) : nil, at: "metadata", "namespace")
            json.set(nil, at: "metadata", "managedFields")
            result.append((kind, name, json))
        }
        return result.sorted { StagedCommit.rank($0.kind) < StagedCommit.rank($1.kind) }
    }

    private func merge(
        _ manifest: JSON, _ kind: ResourceKind, into old: Object?, as name: String
    ) async throws(APIError) -> JSON {
        let version: String = manifest.path("metadata", "resourceVersion")?.stringValue ?? ""
        if let old, !version.isEmpty, version != String(old.revision) {
            throw .conflict(kind, old.name)
        }
        var configuration: JSON = kind.storedConfiguration(
            try RequestBody.configuration(
                manifest, apiVersion: kind.apiVersion, kind: kind.kind, custom: kind.custom))
        // Claiming kubectl's annotation keeps it, and the field manager then updates it.
        if let text: String = old?.annotation(FieldChange.lastAppliedKey) {
            configuration.set(
                .string(text), at: "metadata", "annotations", FieldChange.lastAppliedKey)
        }
        let manager = FieldManager(
            kind: kind.storageKind, name: name, subresource: .none, now: now)
        let merged: JSON = try await manager.applyAcrossVersions(
            configuration, to: old.map { Self.adoptingFields($0, for: name) }, force: true)
        let json: JSON = try RequestBody.conform(merged, expected: kind.storageKind).json
        guard kind.storageKind != kind else { return json }
        let errors: [FieldError] = Strategy.validateVersion(
            kind, kind.fromStorage(json), old: old.map { kind.fromStorage($0.json) })
        guard errors.isEmpty else {
            throw .invalid(kind, Object(kind: kind, json: json).name, errors)
        }
        return json
    }

    /// Takes over what `kubectl apply`, or another manager's updates, have set, so that a field
    /// which left the file is removed.
    private static func adoptingFields(_ object: Object, for name: String) -> JSON {
        let updater: String = name == applyManager ? "kubectl-client-side-apply" : name
        var entries: [JSON] = []
        var fields: JSON?
        var own: JSON?
        for entry in object.metadata["managedFields"]?.elements ?? [] {
            let manager: String? = entry["manager"]?.stringValue
            let isOwn: Bool = manager == name && entry["operation"] == "Apply"
            guard isOwn || manager == updater, entry["subresource"] == nil
            else {
                entries.append(entry)
                continue
            }
            fields = union(fields, entry["fieldsV1"])
            own = entry
        }
        guard var adopted: JSON = own else { return object.json }
        adopted["manager"] = .string(name)
        adopted["operation"] = "Apply"
        adopted["fieldsV1"] = fields
        var json: JSON = object.json
        json.set(.array([adopted] + entries), at: "metadata", "managedFields")
        return json
    }

    private static func union(_ left: JSON?, _ right: JSON?) -> JSON? {
        guard var result: JSON = left else { return right }
        for member in right?.objectValue ?? JSONObject() {
            result[member.key] = union(left?[member.key], member.value)
        }
        return result
    }
}
