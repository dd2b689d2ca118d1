import Basics
import Documents
import Kinds
public import Objects

/// A custom resource is admitted in the writer's version, and converted at both ends.
extension WritePipeline {
    /// The kind for one attempt. The previous one may have lost to a change of the definition.
    func latest(
        _ kind: ResourceKind, _ session: AdmissionSession
    ) async throws(APIError) -> ResourceKind {
        guard let custom: any CustomVersion = kind.custom else { return kind }
        if session.isConfirmed { try await custom.refreshRegistry() }
        guard let found = Kinds.registry.latest(kind, apiVersion: kind.apiVersion) else {
            throw .unknownPath
        }
        return found
    }

    /// Gives the objects of a batch write the kind of the version that they are written in.
    func versioned(_ write: ObjectWrite) async throws(APIError) -> ObjectWrite {
        guard write.subject.kind.custom != nil else { return write }
        switch write {
        case .create(let object): return .create(Object(kind: object.latestKind, json: object.json))
        case .replace(let old, let json):
            let kind: ResourceKind = Object(kind: old.kind, json: json).latestKind
            return .replace(try await old.presented(as: kind), with: try await kind.presented(json))
        case .delete(let old, let decision):
            let object = Object(kind: old.latestKind, json: old.json, revision: old.revision)
            return .delete(object, decision)
        }
    }
}

extension Object {
    /// A custom resource in the version of `kind`. Built-in objects are returned unchanged.
    public func presented(as kind: ResourceKind) async throws(APIError) -> Object {
        guard kind.custom != nil else { return self }
        return Object(kind: kind, json: try await kind.presented(json), revision: revision)
    }
}

extension AdmissionRequest {
    /// Whether an update gives the object the defaults of the writer's version. For a custom
    /// resource, neither scaling nor an apply that changes no value does.
    var addsDefaults: Bool {
        guard kind.custom != nil, let old else { return true }
        if subresource == .scale { return false }
        guard options.isApply else { return true }
        var values: JSON = object
        // Untyped: these fields are copied as they are spelled.
        for key in ["managedFields", "resourceVersion"] {
            values.set(old.metadata[key], at: "metadata", key)
        }
        return values != old.json
    }
}

extension AdmittedWrite {
    /// The write in the storage version.
    static func stored(_ request: AdmissionRequest) async throws(APIError) -> AdmittedWrite {
        guard let custom: any CustomVersion = request.kind.custom else {
            return try AdmittedWrite(request)
        }
        var converted: AdmissionRequest = request
        converted.guards.append(try custom.writeGuard(creates: request.operation == .create))
        // Not every write applies all defaults, but reads rely on a complete stored object.
        if request.options.keepsStoredVersion, request.old != nil {
            converted.object = try await request.kind.presented(request.object)
        } else if !custom.isStorage || request.operation != .create {
            converted.object = try await custom.convertToStorage(request.object)
        }
        let isUnchanged: Bool = request.object == request.old?.json
        return try AdmittedWrite(converted, effect: isUnchanged ? .nothing : nil)
    }

    /// The value for the response, in the version of the request.
    func servedValue() async throws(APIError) -> Bytes {
        guard object.kind.custom?.isStorage == false else { return value }
        return StoredValue.encode(try await object.kind.presented(object.json))
    }
}
