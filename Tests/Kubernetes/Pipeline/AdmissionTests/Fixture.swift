import Admission
import Basics
import Documents
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import TestSupport
import Testing

func yaml(_ text: String) throws -> JSON { try YAML.parse(Bytes(text.utf8)) }

/// A pipeline over a real keyspace, with the namespace `ns`.
struct Fixture: Sendable {
    let store: KeyspaceStore
    let pipeline: WritePipeline
    let admin = WriteOptions(user: .system("test"), fieldManager: "test")

    static func run(
        plugins: AdmissionChain = .standard, _ body: (Fixture) async throws -> Void
    ) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let fixture = Fixture(
            store: store,
            pipeline: WritePipeline(cache: ObjectCache(store: store), plugins: plugins))
        try await fixture.create(.namespace, "ns")
        try await body(fixture)
    }

    /// `fields` are the members of a YAML flow mapping.
    func document(_ kind: ResourceKind, _ name: String, _ fields: String = "") throws -> JSON {
        var json: JSON = try yaml("{\(fields)}")
        json["apiVersion"] = .string(kind.apiVersion)
        json["kind"] = .string(kind.kind)
        json.set(.string(name), at: "metadata", "name")
        if kind.isNamespaced, json.path("metadata", "namespace") == nil {
            json.set("ns", at: "metadata", "namespace")
        }
        return try RequestBody.conform(json, expected: kind, fieldValidation: .strict).json
    }

    @discardableResult
    func create(_ kind: ResourceKind, _ name: String, _ fields: String = "") async throws -> Object
    {
        let object = Object(kind: kind, json: try document(kind, name, fields))
        let result = try await pipeline.create(
            kind, object.json, namespace: object.namespace, admin)
        return Object(
            kind: kind, json: try StoredValue(result.value).decode(), revision: result.revision)
    }

    @discardableResult
    func pod(_ name: String, _ spec: String = "", container: String = "") async throws -> Object {
        try await create(
            .pod, name, "spec: {containers: [{name: c, image: i, \(container)}], \(spec)}")
    }

    @discardableResult
    func update(
        _ kind: ResourceKind, _ name: String, _ part: Subresource = .none,
        _ change: (inout JSON) -> Void
    ) async throws -> WriteResult {
        try await pipeline.update(kind, namespace: "ns", name: name, subresource: part, admin) {
            old in
            var json: JSON = old.json
            change(&json)
            return json
        }
    }

    func delete(_ kind: ResourceKind, _ name: String) async throws {
        _ = try await pipeline.delete(kind, namespace: "ns", name: name, DeleteOptions(), admin)
    }

    func all(_ kind: ResourceKind) async throws -> [Object] {
        try await store.range(RangeRequest(kind.prefix())).keyValues.map { try Object.decode($0) }
    }

    func get(_ kind: ResourceKind, _ name: String) async throws -> Object {
        let objects: [Object] = try await all(kind)
        return try #require(objects.first { $0.name == name })
    }
}

func expectRejection(
    _ text: String, code: Int = 403, at location: SourceLocation = #_sourceLocation,
    _ body: () async throws -> Void
) async {
    do {
        try await body()
        Issue.record("accepted, expected: \(text)", sourceLocation: location)
    } catch {
        #expect((error as? APIError)?.code == code, "\(error)", sourceLocation: location)
        #expect("\(error)".contains(text), "\(error)", sourceLocation: location)
    }
}

/// The suite's time limit ends a wait that never succeeds.
func eventually(_ holds: () async throws -> Bool) async throws {
    while try await !holds() { try await Task.sleep(for: .milliseconds(10)) }
}
