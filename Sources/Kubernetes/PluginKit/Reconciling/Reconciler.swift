public import Basics
@_exported public import ClusterView
public import Documents
public import ObjectCache
public import Objects

/// A controller's decisions: a value without IO or clock, driven by a `PluginHost`.
///
/// `reconcile` reads the view and plans; it is called again for the same key only once the view
/// shows what the plan committed, so no instance keeps expectations of its own writes.
public protocol Reconciler: Sendable {
    /// Named as the source of its events.
    var component: String { get }

    /// How its writes to objects of a kind appear; by default as the account named `component`.
    func attribution(for kind: ResourceKind) -> Attribution

    /// Keys to look at when the view is filled, whether anything changed or not.
    var startKeys: [ObjectReference] { get }

    /// Indexes that the view maintains for this reconciler.
    var indexes: [ResourceKind: [ObjectIndex]] { get }

    /// The kinds whose changes `observe` needs; nil for all.
    var observedKinds: [ResourceKind]? { get }

    /// The same as a condition, for a reconciler that needs most kinds. Asked once per kind.
    func observes(_ kind: ResourceKind) -> Bool

    /// Told of those changes of the view, after the whole batch is in it; marks what it touches.
    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys)

    mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan
}

extension Reconciler {
    public func attribution(for kind: ResourceKind) -> Attribution { .account(component) }
    public var startKeys: [ObjectReference] { [] }
    public var indexes: [ResourceKind: [ObjectIndex]] { [:] }
    public var observedKinds: [ResourceKind]? { nil }
    public func observes(_ kind: ResourceKind) -> Bool { observedKinds?.contains(kind) ?? true }
}

/// Keys that changes have touched, in order.
public struct DirtyKeys: Sendable {
    public private(set) var keys: [ObjectReference] = []

    public init() {}

    public mutating func mark(_ key: ObjectReference) {
        keys.append(key)
    }

    public mutating func mark(_ object: Object) {
        keys.append(ObjectReference(object))
    }
}

/// What a reconcile may look at.
public struct ReconcileContext: Sendable {
    public let view: ClusterView
    public let now: WallTime
    public var random: SeededRandom
    /// The writes that admission rejected when this key was reconciled a moment ago.
    var rejections: [ObjectReference: APIError] = [:]

    public init(view: ClusterView, now: WallTime, random: SeededRandom) {
        self.view = view
        self.now = now
        self.random = random
    }

    /// Why admission rejected the object's deletion a moment ago; see
    /// `Plan.reportsRejectedDeletions`.
    public func rejection(of object: Object) -> APIError? {
        rejections.isEmpty ? nil : rejections[ObjectReference(object)]
    }

    public mutating func uid() -> String {
        Names.uid(using: &random)
    }

    public mutating func nameSuffix() -> String {
        Names.suffix(using: &random)
    }

    /// The object as a create request would store it. Throws if it is invalid, or if admission
    /// has rejected it.
    public mutating func make(
        _ kind: ResourceKind, _ json: JSON, namespace: String
    ) throws(APIError) -> Object {
        let uid = uid()
        let suffix = nameSuffix()
        let prepared = try Strategy.prepareCreate(
            kind, json, namespace: namespace, now: now, uid: uid, nameSuffix: suffix)
        let object = Object(kind: kind, json: prepared)
        if let rejection = rejections[ObjectReference(object)] { throw rejection }
        return object
    }

    /// A pod from `make` under another generated name and UID, without validating it again.
    public mutating func copy(_ pod: Object) throws(APIError) -> Object {
        var object: Object = pod
        let prefix: String = pod.metadata["generateName"]?.stringValue ?? ""
        object.json.set(.string(uid()), at: "metadata", "uid")
        let name: String = Names.generated(prefix, suffix: nameSuffix())
        object.json.set(.string(name), at: "metadata", "name")
        if let rejection = rejections[ObjectReference(object)] { throw rejection }
        return object
    }
}
