public import Basics
public import Documents
public import Store

/// What one version of a CustomResourceDefinition adds to its `ResourceKind`.
///
/// Objects are stored in the version that was the storage version when they were written. They are
/// admitted and served in the version of the request.
public protocol CustomVersion: Sendable {
    var isServed: Bool { get }
    var isStorage: Bool { get }
    var listKind: String { get }
    /// The same on all servers, and different after any change of the definition's spec.
    var fingerprint: String { get }
    var schema: any StructuralSchema { get }
    /// The schema as the definition has it, with descriptions. It is decoded on each call.
    func schemaDocument() -> JSON
    /// The schema of any version of the definition; nil if it has no such version.
    func schema(of apiVersion: String) -> (any StructuralSchema)?

    /// Whether `convert` would leave this stored object unchanged.
    func isCurrent(_ stored: StoredValue, revision: Int64) -> Bool
    /// False if a webhook may change an object's labels between the store and this version.
    var showsStoredLabels: Bool { get }
    /// Stored objects as this version shows them. Each gets the defaults of the version that it
    /// is stored in, and loses the fields that this one does not declare.
    func convert(_ objects: [JSON]) async throws(APIError) -> [JSON]
    /// The object in the storage version, pruned and defaulted by that version alone.
    func convertToStorage(_ object: JSON) async throws(APIError) -> JSON
    /// The objects in the given version and in the same order, without pruning or defaults.
    func translate(_ objects: [JSON], to apiVersion: String) async throws(APIError) -> [JSON]

    /// Holds while the definition is unchanged. Throws for a create if it is being deleted.
    func writeGuard(creates: Bool) throws(APIError) -> CommitRequest.Guard
    /// Brings the kind registry up to date, after that guard failed.
    func refreshRegistry() async throws(APIError)
    /// Returns when the definition's spec has changed or is gone, or the task is cancelled.
    func waitUntilReplaced() async

    /// The stored form of what `convert` would return, if the text shows that at most its
    /// `apiVersion` changes. Nil if the object must be converted.
    func relabeled(_ stored: StoredValue) -> Bytes?
}

/// A node of a custom resource's schema, as request decoding and server-side apply see it.
public protocol StructuralSchema: AnyObject, Sendable {
    var mergeRule: MergeRule { get }
    /// Whether the value has `apiVersion`, `kind` and `metadata`.
    var isResource: Bool { get }
    var defaultValue: JSON? { get }
    /// The schema of a list's items or a map's values.
    var elementSchema: (any StructuralSchema)? { get }
    func propertySchema(_ name: String) -> (any StructuralSchema)?

    /// Removes undeclared fields and returns their paths. An applied configuration is partial, and
    /// keeps its nulls.
    func prune(_ json: inout JSON, isPartial: Bool) throws(APIError) -> [String]
}

public enum MergeRule: Sendable {
    case atomic
    /// The members of an object have separate owners.
    case members
    /// The items of a list do. They are identified by these fields or, in a set, by their value.
    case items(keys: [String])
}

extension ResourceKind {
    /// A stored object as this version shows it. Built-in objects are returned unchanged.
    public func presented(_ json: JSON) async throws(APIError) -> JSON {
        try await custom?.convert([json]).first ?? json
    }
}
