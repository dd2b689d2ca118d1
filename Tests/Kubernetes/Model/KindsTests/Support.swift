import Basics
import Documents
import Kinds
import Objects
import Testing

let now = WallTime(seconds: 1_600_000_000)

func decode(_ kind: ResourceKind, _ yaml: String) throws -> JSON {
    try RequestBody.decode(
        contentType: "application/yaml", Bytes("---\n\(yaml)".utf8), expected: kind,
        fieldValidation: .strict
    ).json
}

/// Creates an object from YAML, named `a` unless it has a name.
func create(_ kind: ResourceKind, _ yaml: String) throws -> JSON {
    var json = try decode(kind, yaml)
    json.set(json.path("metadata", "name") ?? "a", at: "metadata", "name")
    return try Strategy.prepareCreate(
        kind, json, namespace: "default", now: now, uid: "uid-1", nameSuffix: "bcdfg")
}

/// Updates an object as a client would: the edited copy is decoded like a request body.
func update(
    _ kind: ResourceKind, _ old: JSON, _ subresource: Subresource = .none,
    _ edit: (inout JSON) throws -> Void
) throws -> JSON {
    var new = old
    try edit(&new)
    return try Strategy.prepareUpdate(
        kind, old: Object(kind: kind, json: old, revision: 1), new: decode(kind, new.description),
        subresource: subresource, now: now)
}

/// The paths in a 422; empty if the write is accepted.
func rejectedFields(_ write: () throws -> JSON) throws -> [String] {
    do {
        _ = try write()
        return []
    } catch let error as APIError where error.code == 422 {
        return error.details?["causes"]?.elements.compactMap { $0["field"]?.stringValue } ?? []
    }
}

func pod(_ spec: String = "hostname: a", container: String = "tty: true") throws -> JSON {
    try create(.pod, "spec: {\(spec), containers: [{name: c, image: x, \(container)}]}")
}
