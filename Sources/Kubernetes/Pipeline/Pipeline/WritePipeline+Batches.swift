public import Basics
public import Documents
import Kinds
public import Objects
import Store
import Views

/// A write of a whole object, as plugins and agents make them.
public enum ObjectWrite: Sendable {
    case create(Object)
    /// May change what the API divides into subresources, such as spec and status.
    case replace(Object, with: JSON)
    case delete(Object, DeleteDecision)

    /// The new object of a create, otherwise the stored one.
    public var subject: Object {
        switch self {
        case .create(let object), .replace(let object, _), .delete(let object, _): object
        }
    }
}

extension WritePipeline {
    private static let deletionFields = ["deletionTimestamp", "deletionGracePeriodSeconds"]

    /// Admits one write of a batch; `session.commit` then makes the commit. A rejected write
    /// leaves the session usable for the others.
    public func admit(
        _ write: ObjectWrite, _ options: WriteOptions, _ session: AdmissionSession, now: WallTime
    ) async throws(APIError) -> AdmittedWrite {
        switch try await versioned(write) {
        case .create(let object):
            return try await hold(admitCreate(object, options, session, now: now), session)
        case .replace(let old, let json):
            return try await hold(admitReplace(old, json, options, session, now: now), session)
        case .delete(let old, let decision):
            var request = try await reviewDelete(old, options, session)
            switch decision {
            case .remove: return try AdmittedWrite(request, effect: .remove)
            case .unchanged: return try AdmittedWrite(request, effect: .nothing)
            case .update(let marked):
                request.object = marked
                return try await AdmittedWrite.stored(request)
            }
        }
    }

    /// Admits a removal that no plugin would look at, for which `old` need not be whole. Otherwise
    /// returns nil.
    package func admitUnreviewed(removing old: Object, _ options: WriteOptions) throws(APIError)
        -> AdmittedWrite?
    {
        let request = AdmissionRequest(
            operation: .delete, kind: old.kind, subresource: .none, options: options, old: old,
            object: old.json)
        guard !plugins.mutators.contains(where: { $0.handles(request) }),
            !plugins.allocators.contains(where: { $0.handles(request) }),
            !plugins.validators.contains(where: { $0.handles(request) })
        else { return nil }
        return try AdmittedWrite(request, effect: .remove)
    }

    /// Keeps later writes of the batch from getting a Service's address and node ports too.
    private func hold(
        _ write: AdmittedWrite, _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        if write.object.kind == .service { try await session.stage(write.object) }
        return write
    }

    /// Keeps the UID, which other objects of the batch may refer to, and the initial status.
    private func admitCreate(
        _ object: Object, _ options: WriteOptions, _ session: AdmissionSession, now: WallTime
    ) async throws(APIError) -> AdmittedWrite {
        let kind: ResourceKind = object.kind
        var random = BufferedRandom()
        let begun = try Strategy.beginCreate(
            kind, object.json, namespace: object.namespace, now: object.creationTimestamp ?? now,
            uid: object.uid.isEmpty ? Names.uid(using: &random) : object.uid, nameSuffix: "")
        var request = try await reviewCreate(kind, begun, options, session, now: now)
        // A pod's initial status depends on the resources that admission gave it.
        if kind != .pod, kind.hasSubresource(.status), let status = AnyKind(object).status,
            status != AnyKind(request.object).status
        {
            var json: JSON = request.object
            json["status"] = status
            let created = Object(kind: kind, json: request.object)
            request.object =
                try await reviewUpdate(created, json, .status, options, session, now: now).object
        }
        return try await charge(request, session)
    }

    /// Reviews a replacement as the sequence of API requests that has the same effect.
    private func admitReplace(
        _ old: Object, _ json: JSON, _ options: WriteOptions, _ session: AdmissionSession,
        now: WallTime
    ) async throws(APIError) -> AdmittedWrite {
        var json: JSON = json
        var current: Object = old
        var guards: [CommitRequest.Guard] = []
        let route: Subresource = old.kind.hasSubresource(options.route) ? options.route : .none
        let withStatus: [String] = route == .status ? ["annotations", "finalizers"] : []
        let parts: [Subresource] = [.binding, .finalize, .none, .approval, .status]
        for part in parts where part == Subresource.none || old.kind.hasSubresource(part) {
            guard var next: JSON = Self.take(part, of: json, onto: current) else { continue }
            Self.copyMetadata(withStatus, from: part == .status ? json : current.json, to: &next)
            if next == current.json { continue }
            let shown: Subresource = part == Subresource.none && route == .scale ? .scale : part
            let step = try await reviewUpdate(current, next, shown, options, session, now: now)
            guards += step.guards
            if part == .binding { Self.keepAdditions(from: next, to: step.object, in: &json) }
            if part == .status {
                // Defaults that are newer than the object must not change the rest of it.
                current.json["status"] = AnyKind(step.object).status
                Self.copyMetadata(
                    ["managedFields"] + withStatus, from: step.object, to: &current.json)
            } else {
                current.json = step.object
            }
        }
        let new = Object(kind: old.kind, json: json)
        // Only the writer knows whether a change of metadata needs a new generation.
        if old.kind.custom == nil, AnyKind(new).spec != nil, new.spec == old.spec,
            new.generation >= old.generation
        {
            Self.copyMetadata(["generation"], from: json, to: &current.json)
        }
        if new.isBeingDeleted, new.deletionTimestamp != old.deletionTimestamp {
            guards += try await reviewDelete(old, options, session).guards
            Self.copyMetadata(Self.deletionFields, from: json, to: &current.json)
        }
        let whole = AdmissionRequest(
            operation: .update, kind: old.kind, subresource: .none, options: options, old: old,
            object: current.json, guards: guards)
        return try await charge(whole, session)
    }

    /// Later steps must not take back the labels and annotations that admission gave a binding.
    private static func keepAdditions(from asked: JSON, to admitted: JSON, in json: inout JSON) {
        let (before, after) = (CoreV1.Pod(asked).metadata, CoreV1.Pod(admitted).metadata)
        guard before.json != after.json else { return }
        var pod = CoreV1.Pod(json)
        for (key, value) in after.labels where before.labels[key] != value {
            pod.metadata.labels[key] = value
        }
        for (key, value) in after.annotations where before.annotations[key] != value {
            pod.metadata.annotations[key] = value
        }
        json = pod.json
    }

    /// The current object with one part taken from `json`; nil if there is nothing to take.
    private static func take(_ part: Subresource, of json: JSON, onto current: Object) -> JSON? {
        var next: JSON = current.json
        switch part {
        case .binding:
            var pod = CoreV1.Pod(next)
            let wanted = CoreV1.Pod(json)
            guard pod.spec.nodeName.isEmpty, !wanted.spec.nodeName.isEmpty else { return nil }
            pod.spec.nodeName = wanted.spec.nodeName
            pod.status.conditions = wanted.status.conditions
            return pod.json
        case .finalize:
            var namespace = CoreV1.Namespace(next)
            namespace.spec.finalizers = CoreV1.Namespace(json).spec.finalizers
            return namespace.json
        case .approval:
            guard decisions(json) != decisions(next) else { return nil }
            var signing = CertificatesV1.CertificateSigningRequest(next)
            signing.status.conditions =
                CertificatesV1.CertificateSigningRequest(json).status.conditions
            return signing.json
        case .status:
            next["status"] = AnyKind(json).status
        default:
            next = json
            if current.kind.hasSubresource(.status) { next["status"] = AnyKind(current).status }
            let kept: [String] = ["managedFields", "generation", "resourceVersion"]
            copyMetadata(kept + deletionFields, from: current.json, to: &next)
        }
        return next
    }

    /// The conditions of a CertificateSigningRequest that only its approval may change.
    private static func decisions(_ json: JSON) -> [JSON] {
        CertificatesV1.CertificateSigningRequest(json).status.conditions
            .filter { $0.type == "Approved" || $0.type == "Denied" }.map(\.json)
    }

    private static func copyMetadata(_ keys: [String], from source: JSON, to target: inout JSON) {
        // Untyped: these fields are copied as they are spelled.
        for key in keys {
            let value: JSON? = source.path("metadata", key)
            if value != target.path("metadata", key) { target.set(value, at: "metadata", key) }
        }
    }
}
