public import Documents
import Identity
import Kinds
public import Objects
public import Pipeline
import Views

/// A request as webhooks and policies see it.
public struct ReviewedRequest: Sendable {
    public enum Operation: String, Sendable {
        case create = "CREATE"
        case update = "UPDATE"
        case delete = "DELETE"
        case connect = "CONNECT"
    }

    private static let serverMetadata: [String] = [
        "namespace", "uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
        "generation", "resourceVersion",
    ]

    private(set) var operation: Operation
    /// The version that `object` and `old` are in.
    let kind: ResourceKind
    let subresource: Subresource
    let namespace: String
    let name: String
    let options: WriteOptions
    /// Null for a delete.
    var object: JSON
    private(set) var old: JSON = .null
    /// The body is of another kind than the resource, such as a Scale.
    private(set) var hasForeignBody: Bool = true

    var requestKind: ResourceKind { options.requestKind ?? kind }
    var user: UserInfo { options.reviewedUser ?? options.user }

    /// A request to a subresource. `body` has its own `apiVersion` and `kind`.
    public init(
        _ operation: Operation, _ kind: ResourceKind, _ subresource: Subresource, namespace: String,
        name: String, body: JSON, options: WriteOptions
    ) {
        self.operation = operation
        self.kind = kind
        self.subresource = subresource
        self.namespace = namespace
        self.name = name
        self.options = options
        object = body
    }

    init(_ write: AdmissionRequest) {
        let new = Object(kind: write.kind, json: write.object, revision: write.old?.revision ?? 0)
        self.init(
            write.old == nil ? .create : .update, write.kind, write.subresource,
            namespace: write.kind == .namespace ? write.name : write.namespace, name: write.name,
            body: .null, options: write.options)
        switch write.subresource {
        case .scale:
            object = new.scale
            old = write.old?.scale ?? .null
        case .binding:
            operation = .create
            let target: JSON = ["kind": "Node", "name": .string(CoreV1.Pod(new).spec.nodeName)]
            var metadata: JSON = [
                "name": .string(name), "namespace": .string(namespace), "uid": .string(new.uid),
            ]
            for (key, value) in new.labels where write.old?.label(key) != value {
                metadata.set(.string(value), at: "labels", key)
            }
            object = [
                "kind": "Binding", "apiVersion": "v1", "metadata": metadata, "target": target,
            ]
        default:
            hasForeignBody = false
            old = write.old?.wireJSON ?? .null
            if write.operation == .delete { operation = .delete } else { object = new.wireJSON }
        }
    }

    /// Carries mutations back to the write that this was made from.
    func write(to write: inout AdmissionRequest) {
        switch subresource {
        case .scale:
            let replicas = AutoscalingV1.Scale(object).spec.replicas
            write.object[path: kind.rules.scale.specReplicas] = .integer(replicas)
        case .binding:
            var pod = CoreV1.Pod(write.object)
            let binding = Object(kind: .binding, json: object)
            pod.spec.nodeName = CoreV1.Binding(object).target.name
            pod.metadata.annotations.merge(binding.annotations) { $1 }
            pod.metadata.labels = (write.old?.labels ?? [:]).merging(binding.labels) { $1 }
            write.object = pod.json
        default: write.object = Object(kind: kind, json: object).json
        }
    }

    /// The `request` of an AdmissionReview, with the objects in `version`.
    func document(as version: ResourceKind) async throws(APIError) -> JSON {
        var json: JSON = ["operation": .string(operation.rawValue), "userInfo": user.json]
        json["kind"] = bodyKind(version)
        json["requestKind"] = bodyKind(requestKind)
        for (key, one) in [("resource", version), ("requestResource", requestKind)] {
            json[key] = [
                "group": .string(one.group), "version": .string(one.version),
                "resource": .string(one.plural),
            ]
        }
        let texts: [(String, String)] = [
            ("subResource", subresource.rawValue), ("requestSubResource", subresource.rawValue),
            ("name", name), ("namespace", namespace),
        ]
        for (key, text) in texts where !text.isEmpty { json[key] = .string(text) }
        json["object"] = try await convert(object, to: version)
        json["oldObject"] = try await convert(old, to: version)
        json["dryRun"] = .bool(options.isDryRun)
        json["options"] = optionsDocument
        return json
    }

    /// Takes over a mutated object, with checked types and defaults. What the server owns stays.
    mutating func accept(_ mutated: JSON, in version: ResourceKind) async throws(APIError) {
        var json: JSON = mutated
        if hasForeignBody {
            json = try conformedBody(json)
        } else {
            json = try RequestBody.conform(json, expected: version).json
            Strategy.applyDefaults(version, &json)
            if version.apiVersion != kind.apiVersion {
                json = try await kind.presented(version.toStorage(json))
            }
        }
        let mayRename: Bool =
            operation == .create && !hasForeignBody && options.authorized?.name == ""
        // Untyped: these fields are copied as they are spelled.
        for key in Self.serverMetadata + (mayRename ? [] : ["name"]) {
            json.set(object.path("metadata", key), at: "metadata", key)
        }
        for key in ["apiVersion", "kind"] { json[key] = object[key] }
        object = json
    }

    private func conformedBody(_ mutated: JSON) throws(APIError) -> JSON {
        if operation == .connect {
            throw .badRequest("the options of a connection cannot be changed")
        }
        let json: JSON = try RequestBody.conform(
            mutated, apiVersion: AnyKind(object).apiVersion, kind: AnyKind(object).kind,
            fieldValidation: .ignore
        ).json
        guard subresource == .binding else { return json }
        // No validation of the pod follows a binding.
        let errors: [FieldError] = ValidatedField.errors(in: json) { binding in
            // Untyped: validation goes by the paths that its errors name.
            binding["target"]["name"].require(NameRules.dnsSubdomain)
            binding["metadata"]["labels"].checkLabels()
            binding["metadata"]["annotations"].checkAnnotations()
        }
        guard errors.isEmpty else { throw .invalid(.binding, name, errors) }
        return json
    }

    private func convert(_ json: JSON, to version: ResourceKind) async throws(APIError) -> JSON {
        if json.isNull || hasForeignBody || version.apiVersion == kind.apiVersion { return json }
        guard let custom: any CustomVersion = version.custom else {
            return version.fromStorage(json)
        }
        return try await custom.translate([json], to: version.apiVersion)[0]
    }

    private func bodyKind(_ version: ResourceKind) -> JSON {
        let apiVersion: String = hasForeignBody ? AnyKind(object).apiVersion : version.apiVersion
        let parts: [String] = apiVersion.split(separator: "/").map { String($0) }
        let group: String = parts.count > 1 ? parts[0] : ""
        var json: JSON = ["group": .string(group), "version": .string(parts.last ?? "")]
        json["kind"] = .string(hasForeignBody ? AnyKind(object).kind : version.kind)
        return json
    }

    private var optionsDocument: JSON {
        var json: JSON = ["apiVersion": "meta.k8s.io/v1"]
        switch operation {
        case .connect: return .null
        case .create, .update:
            json["kind"] = .string(operation == .create ? "CreateOptions" : "UpdateOptions")
            json["fieldManager"] = .string(options.fieldManager)
        case .delete:
            let deletion: DeleteOptions = options.deletion ?? DeleteOptions()
            json["kind"] = "DeleteOptions"
            json["gracePeriodSeconds"] = deletion.gracePeriodSeconds.map(JSON.integer)
            json["propagationPolicy"] = deletion.propagation.map { JSON.string($0.rawValue) }
            if let uid = deletion.preconditionUID {
                json.set(.string(uid), at: "preconditions", "uid")
            }
            if let version = deletion.preconditionResourceVersion {
                json.set(.string(version), at: "preconditions", "resourceVersion")
            }
        }
        if options.isDryRun { json["dryRun"] = ["All"] }
        return json
    }
}
