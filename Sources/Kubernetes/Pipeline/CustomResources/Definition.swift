import Basics
import CustomSchemas
import Documents
import ObjectCache
import Objects
import Store
import Streams

/// One spec of an established CustomResourceDefinition, shared by the kinds of its versions.
///
/// It shares the stored definition with the object cache, and builds a version's schema
/// when that is first used.
final class Definition: Sendable {
    typealias Refresh = @Sendable () async throws(StoreError) -> Void

    private struct State: Sendable {
        var stored: CachedObject
        var isTerminating: Bool
        var isRetired: Bool = false
        var waiters: [ObjectIdentifier: Wakeup] = [:]
    }

    let fingerprint: String
    /// Objects written after this revision were pruned and defaulted by this spec.
    let revision: Int64
    /// In the order of `spec.versions`.
    let apiVersions: [String]
    let storageIndex: Int
    let refreshRegistry: Refresh
    private let kindName: JSON
    private let webhook: ConversionWebhook?
    /// It grows only with a change of the spec.
    private let storedVersions: [String]
    private let schemas: [Lazy<SchemaNode>]
    private let state: Locked<State>
    /// How the stored JSON of an object of each version begins.
    let storedPrefixes: [Bytes]

    init(
        _ object: Object, _ stored: CachedObject, fingerprint: String, backends: BackendClient?,
        refreshRegistry: @escaping Refresh
    ) {
        let versions: [JSON] = object.spec["versions"]?.elements ?? []
        self.fingerprint = fingerprint
        self.refreshRegistry = refreshRegistry
        revision = object.revision
        apiVersions = versions.map { "\(object.spec.text("group"))/\($0.text("name"))" }
        storageIndex = versions.firstIndex { $0["storage"] == true } ?? 0
        let kind: JSON = object.spec.path("names", "kind") ?? ""
        kindName = kind
        storedPrefixes = apiVersions.map { (apiVersion: String) -> Bytes in
            let head: JSON = ["kind": kind, "apiVersion": .string(apiVersion)]
            return head.bytes().dropLast()
        }
        webhook = ConversionWebhook(object.spec["conversion"], backends: backends)
        storedVersions = object.status.texts("storedVersions")
        schemas = Self.schemas(of: versions, storageIndex: storageIndex)
        state = Locked(State(stored: stored, isTerminating: object.isBeingDeleted))
    }

    static func isEstablished(_ object: Object) -> Bool {
        let conditions: [JSON] = object.status["conditions"]?.elements ?? []
        return conditions.contains { $0["type"] == "Established" && $0["status"] == "True" }
    }

    static func fingerprint(of object: Object) -> String {
        // Marking an object for deletion counts as a generation.
        let generation: Int64 = object.generation - (object.isBeingDeleted ? 1 : 0)
        return "\(object.uid) \(generation) \(object.status["acceptedNames"] ?? .null)"
    }

    // MARK: Schemas and conversion

    /// A version that repeats the storage version's schema shares it, as most do without a webhook.
    private static func schemas(of versions: [JSON], storageIndex: Int) -> [Lazy<SchemaNode>] {
        let shared = Lazy<SchemaNode>()
        return versions.indices.map { (index: Int) -> Lazy<SchemaNode> in
            let own: JSON? = versions[index]["schema"]
            let stored: JSON? = versions[storageIndex]["schema"]
            // Equality ignores the order of members, which a default passes on to objects.
            let isSame: Bool =
                index == storageIndex || (own == stored && own?.bytes() == stored?.bytes())
            return isSame ? shared : Lazy<SchemaNode>()
        }
    }

    func schemaDocument(_ index: Int) -> JSON {
        let json: JSON? = state.withLock { $0.stored }.transientObject?.json
        return json?.path("spec", "versions")?[index]?.path("schema", "openAPIV3Schema") ?? [:]
    }

    func schema(_ index: Int) -> SchemaNode {
        schemas[index].value { SchemaNode(root: schemaDocument(index)) }
    }

    func showsStoredLabels(_ index: Int) -> Bool {
        webhook == nil || (index == storageIndex && storedVersions.count == 1)
    }

    func convert(_ objects: [JSON], to target: Int) async throws(APIError) -> [JSON] {
        var results: [JSON] = objects
        var foreign: [Int] = []
        for position in results.indices {
            let source: Int? = apiVersions.firstIndex(of: results[position].text("apiVersion"))
            if let source { schema(source).applyDefaults(&results[position]) }
            if source != target { foreign.append(position) }
        }
        results = try await translate(results, to: apiVersions[target])
        for position in foreign { schema(target).pruneConverted(&results[position]) }
        return results
    }

    func relabeled(_ stored: StoredValue, as target: Int) -> Bytes? {
        guard let source: Int = storedPrefixes.firstIndex(where: { stored.body.starts(with: $0) }),
            source == target || webhook == nil,
            schema(source).leavesUnchanged(stored, withDefaults: true)
        else { return nil }
        if source == target { return stored.value }
        guard
            schemas[target] === schemas[source]
                || schema(target).leavesUnchanged(stored, withDefaults: false)
        else { return nil }
        return stored.replacingStart(
            count: storedPrefixes[source].count, with: storedPrefixes[target])
    }

    func translate(_ objects: [JSON], to apiVersion: String) async throws(APIError) -> [JSON] {
        var results: [JSON] = objects
        let foreign: [Int] = objects.indices.filter { objects[$0].text("apiVersion") != apiVersion }
        var converted: [JSON] = foreign.map { objects[$0] }
        if let webhook { converted = try await webhook.convert(converted, to: apiVersion) }
        for (position, json) in zip(foreign, converted) {
            var members: JSONObject = json.objectValue ?? JSONObject()
            members.removeAll { $0.key == "kind" || $0.key == "apiVersion" }
            members.prepend("apiVersion", .string(apiVersion))
            members.prepend("kind", kindName)
            results[position] = .object(members)
        }
        return results
    }

    // MARK: Life cycle

    /// Takes a revision that differs only in metadata or status.
    func update(_ stored: CachedObject, isTerminating: Bool) {
        state.withLock { ($0.stored, $0.isTerminating) = (stored, isTerminating) }
    }

    func writeGuard(creates: Bool) throws(APIError) -> CommitRequest.Guard {
        let (stored, isTerminating) = state.withLock { ($0.stored, $0.isTerminating) }
        if creates, isTerminating {
            throw .forbidden("create not allowed while custom resource definition is terminating")
        }
        return .modRevision(key: stored.key, equals: stored.revision)
    }

    func retire() {
        state.withLock { $0.isRetired = true }
        for waiter in state.withLock({ $0.waiters }).values { waiter.signal() }
    }

    func waitUntilRetired() async {
        let wakeup = Wakeup()
        state.withLock { $0.waiters[ObjectIdentifier(wakeup)] = wakeup }
        defer { state.withLock { $0.waiters[ObjectIdentifier(wakeup)] = nil } }
        while !Task.isCancelled, !state.withLock({ $0.isRetired }) { await wakeup.wait() }
    }
}

extension JSON {
    func text(_ key: String) -> String { self[key]?.stringValue ?? "" }

    func texts(_ key: String) -> [String] {
        self[key]?.elements.compactMap { $0.stringValue } ?? []
    }
}
