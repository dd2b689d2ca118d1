package import Basics
import Documents
import GatewayKinds
import Kinds
package import Objects
import Views

/// What is known of a cluster at one time. An object counts as absent only if its kind has been
/// loaded for its namespace. Nothing is concluded from what has not been loaded.
package struct DiagnosisView: Sendable {
    /// All that the rules read. Those of the Gateway API are stand-ins that have the right keys.
    package static let kinds: [ResourceKind] =
        [
            .namespace, .node, .pod, .event, .configMap, .secret, .serviceAccount, .service,
            .persistentVolumeClaim, .persistentVolume, .storageClass, .priorityClass, .runtimeClass,
            .ingress, .ingressClass, .networkPolicy, .horizontalPodAutoscaler, .podDisruptionBudget,
            .role, .clusterRole, .roleBinding, .clusterRoleBinding, .apiService, .endpointSlice,
            .mutatingWebhookConfiguration, .validatingWebhookConfiguration,
        ] + Workload.kinds + GatewayAPI.kinds

    /// A state that is normal for a while, such as a pod's start, is measured against this.
    package var now: WallTime
    /// Whether an empty value of a Secret may stand for any value.
    package var hidesSecretValues: Bool = false
    /// Whether those who get the findings may read the whole view. Only then may the evidence name
    /// objects beyond a finding's `sources`, such as one whose name nearly fits.
    package var allowsComparisons: Bool = false
    package var observations: Observations = Observations()
    /// By kind, namespace and name.
    private var objects: [ResourceKind: [String: [String: Object]]] = [:]
    private var loaded: Set<ObjectID> = []
    /// The kinds that count as loaded although only parts are, each with the objects and lists
    /// that have been read.
    private var deferred: [ResourceKind: Set<ObjectID>] = [:]
    /// What else of those kinds has been asked for, of this view or of a copy.
    private let missed: Locked<Set<ObjectID>> = Locked([])

    /// A view in which nothing is loaded.
    package init(now: WallTime) { self.now = now }

    /// A view of a whole cluster: what is not among the objects is absent.
    package init(complete objects: some Sequence<Object>, now: WallTime) {
        self.now = now
        loaded = Set(Self.kinds.map { ObjectID($0) })
        for object in objects { insert(object) }
    }

    /// Takes these as all objects of the kind in the namespace, or with nil in the cluster.
    package mutating func load(_ kind: ResourceKind, in namespace: String? = nil, _ all: [Object]) {
        let list = namespace.map { ObjectID(kind, $0) } ?? ObjectID(kind)
        loaded.insert(list)
        if list.namespace.isEmpty { objects[list.kind] = nil }
        objects[list.kind]?[list.namespace] = nil
        for object in all { insert(object) }
    }

    /// Adds or replaces one object, which says nothing about others of its kind.
    package mutating func insert(_ object: Object) {
        let id = ObjectID(object)
        objects[id.kind, default: [:]][id.namespace, default: [:]][id.name] = object
    }

    /// Takes the object out, if it is there.
    package mutating func remove(_ id: ObjectID) { objects[id.kind]?[id.namespace]?[id.name] = nil }

    /// Nil if the object is absent or not loaded.
    package subscript(id: ObjectID) -> Object? {
        let found: Object? = objects[id.kind]?[id.namespace]?[id.name]
        if found == nil, !id.name.isEmpty { ask(for: id) }
        return found
    }

    /// Whether the view has all objects of the kind in the namespace, or else in the cluster.
    package func isLoaded(_ kind: ResourceKind, in namespace: String = "") -> Bool {
        loaded.contains(ObjectID(kind)) || loaded.contains(ObjectID(kind, namespace))
            || defers(kind)
    }

    /// Whether the object is known not to exist.
    package func lacks(_ id: ObjectID) -> Bool {
        !id.name.isEmpty && self[id] == nil && isLoaded(id.kind, in: id.namespace)
    }

    /// The objects of a kind that the view has, by namespace and name.
    package func all(_ kind: ResourceKind, in namespace: String? = nil) -> [Object] {
        ask(for: ObjectID(kind, namespace ?? ""))
        return atHand(kind, in: namespace)
    }

    /// The same, for a rule that examines each object by itself and so can do without the others.
    package func atHand(_ kind: ResourceKind, in namespace: String? = nil) -> [Object] {
        guard let spaces = objects[ObjectID(kind).kind] else { return [] }
        return (namespace.map { [$0] } ?? spaces.keys.sorted()).flatMap { space -> [Object] in
            let named = spaces[space] ?? [:]
            return named.keys.sorted().compactMap { named[$0] }
        }
    }

    package func count(_ kind: ResourceKind, in namespace: String?) -> Int {
        let spaces: [String: [String: Object]] = objects[ObjectID(kind).kind] ?? [:]
        return namespace.map { spaces[$0]?.count ?? 0 } ?? spaces.values.reduce(0) { $0 + $1.count }
    }

    /// Whether a Secret's value is one short line with its newline, as `echo TEXT | base64` makes.
    package static func endsInNewline(_ encoded: String) -> Bool {
        guard encoded.utf8.count <= 512, let bytes = try? Base64.decode(encoded).get() else {
            return false
        }
        return bytes.last == 0x0A && bytes.dropLast().allSatisfy { (0x20..<0x7F).contains($0) }
    }

    /// Those beyond `kinds` of which the view has objects, such as custom resources.
    var otherKinds: [ResourceKind] {
        objects.keys.filter { !Self.kinds.contains($0) }.sorted {
            $0.qualifiedPlural < $1.qualifiedPlural
        }
    }

    /// Whether any rule reads this Event. Others need not be loaded.
    package static func reads(event: Object) -> Bool {
        let event = CoreV1.Event(event)
        return event.type == "Warning" || event.reason == "Killing"
    }
}

/// A view of one namespace need not have the rest of a kind. It answers as if there were no more,
/// and notes each such question. Conclusions hold once the missed objects have proved to be absent.
extension DiagnosisView {
    package mutating func startDeferring(_ kind: ResourceKind) { deferred[kind] = [] }

    /// The kind then counts as not loaded.
    package mutating func stopDeferring(_ kind: ResourceKind) { deferred[kind] = nil }

    package func defers(_ kind: ResourceKind) -> Bool {
        !deferred.isEmpty && deferred[ObjectID(kind).kind] != nil
    }

    /// Whether the object or list is of a deferred kind, and has not been read.
    package func mayLack(_ id: ObjectID) -> Bool {
        guard let read: Set<ObjectID> = deferred[id.kind] else { return false }
        return !read.contains(id) && !read.contains(id.list)
    }

    /// Records that the view has all that exists of these objects and lists.
    package mutating func noteRead(_ ids: [ObjectID]) {
        for id in ids { deferred[id.kind]?.insert(id) }
    }

    /// The objects and lists that were asked for in vain since the last call.
    package func takeMissed() -> [ObjectID] {
        missed.withLock { exchange(&$0, with: []) }.filter(mayLack)
    }

    /// Asks for what most examinations need, which spares them a second run.
    package func askForReferences() {
        var ids: [ObjectID] = all(.pod).map { ObjectID(.node, "", CoreV1.Pod($0).spec.nodeName) }
        ids += all(.persistentVolumeClaim).map {
            ObjectID(.persistentVolume, "", CoreV1.PersistentVolumeClaim($0).spec.volumeName)
        }
        for object in all(.mutatingWebhookConfiguration) + all(.validatingWebhookConfiguration) {
            ids += AdmissionRegistrationV1.ValidatingWebhookConfiguration(object).webhooks
                .map(\.clientConfig.service).map { ObjectID(.service, $0.namespace, $0.name) }
        }
        for id in ids { _ = self[id] }
    }

    private func ask(for id: ObjectID) {
        if !deferred.isEmpty, mayLack(id) { missed.withLock { _ = $0.insert(id) } }
    }
}
