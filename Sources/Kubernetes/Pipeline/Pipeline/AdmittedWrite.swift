public import Basics
import Documents
public import Objects
public import Store

/// A write that has passed admission and waits for its commit.
public struct AdmittedWrite: Sendable {
    enum Effect { case put, remove, nothing }

    public let object: Object
    public let key: Bytes
    let value: Bytes
    /// The object before and after, in the writer's version. Only a single write has them.
    var versions: (old: Object, new: Object)?
    var effect: Effect
    /// The first one guards the object's own key.
    public var guards: [CommitRequest.Guard]
    /// The lease that the key expires with; only Events have one.
    public var lease: Int64 = 0

    /// Nil if the write changes nothing.
    public var mutation: CommitRequest.Mutation? {
        switch effect {
        case .put: .put(key: key, value: value, lease: lease)
        case .remove: .delete(key: key)
        case .nothing: nil
        }
    }

    init(_ request: AdmissionRequest, effect: Effect? = nil) throws(APIError) {
        let revision: Int64 = request.old?.revision ?? 0
        object = Object(kind: request.kind, json: request.object, revision: revision)
        key = object.key
        value = object.encodeStored()
        guards = [.modRevision(key: key, equals: revision)] + request.guards
        if let effect {
            self.effect = effect
        } else if request.object == request.old?.json {
            self.effect = .nothing
        } else {
            let isComplete = Strategy.isDeletionComplete(request.kind, request.object)
            self.effect = isComplete ? .remove : .put
        }
        // An object at the limit can still be marked for deletion.
        if self.effect == .put, request.operation != .delete, value.count > Limits.requestBytesMax {
            throw .tooLarge("etcdserver: request is too large")
        }
    }
}
