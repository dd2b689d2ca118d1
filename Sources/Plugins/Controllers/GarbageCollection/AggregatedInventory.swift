import Basics
import Documents
import Objects
import Views

/// The metadata of an object that another server stores.
struct RemoteObject: Sendable {
    let path: String
    let namespace: String
    let uid: String
    let revision: String
    let isBeingDeleted: Bool
    let finalizers: [String]
    let owners: [OwnerReference]

    init(_ metadata: MetaV1.ObjectMeta, path: String) {
        self.path = path
        namespace = metadata.namespace
        uid = metadata.uid
        revision = metadata.resourceVersion
        isBeingDeleted = metadata.deletionTimestamp != nil
        finalizers = metadata.finalizers
        owners = metadata.ownerReferences.map { OwnerReference($0.json) }
    }

    var orphansDependents: Bool {
        isBeingDeleted && finalizers.contains(GarbageCollector.orphanFinalizer)
    }

    var waitsForDependents: Bool {
        isBeingDeleted && finalizers.contains(GarbageCollector.foregroundFinalizer)
    }
}

/// An owner as one dependent names it.
struct OwnerPlace: Sendable, Hashable {
    let apiVersion: String
    let kind: String
    /// The dependent's.
    let namespace: String
    let name: String
    let uid: String

    init(_ reference: OwnerReference, from namespace: String) {
        (apiVersion, kind) = (reference.apiVersion, reference.kind)
        (name, uid) = (reference.name, reference.uid)
        self.namespace = namespace
    }
}

/// What one scan found in one version of an aggregated API.
struct AggregatedInventory: Sendable {
    struct Resource: Sendable {
        /// Such as `/apis/GROUP/VERSION`.
        let base: String
        let plural: String
        let isNamespaced: Bool

        var listPath: String { "\(base)/\(PercentCoding.encode(plural))" }

        func path(namespace: String, name: String) -> String {
            let scope: String = isNamespaced ? "/namespaces/" + PercentCoding.encode(namespace) : ""
            return "\(base)\(scope)/\(PercentCoding.encode(plural))/\(PercentCoding.encode(name))"
        }
    }

    /// Those that can be listed and deleted, by kind.
    var resources: [String: Resource] = [:]
    /// By UID.
    private(set) var objects: [String: RemoteObject] = [:]
    private(set) var namespaces: Set<String> = []
    /// Owners that the server has said do not exist. A list alone does not prove that.
    var missing: Set<OwnerPlace> = []
    /// The UIDs of owners and namespaces whose deletion had begun before the scan.
    var covered: Set<String> = []
    /// Failed scans since the one that found all this.
    var failures: Int = 0
    /// What went wrong in the latest scan, or in the writes before it.
    var problem: String?
    /// The first of those writes that the server refused, by the object's namespace.
    var refusals: [String: String] = [:]
    private var dependentUIDs: [String: [String]] = [:]

    mutating func add(_ object: RemoteObject) {
        guard !object.uid.isEmpty, objects.updateValue(object, forKey: object.uid) == nil else {
            return
        }
        namespaces.insert(object.namespace)
        for owner in object.owners { dependentUIDs[owner.uid, default: []].append(object.uid) }
    }

    func hasDependents(of uid: String) -> Bool { dependentUIDs[uid] != nil }

    func dependents(of uid: String) -> [RemoteObject] {
        dependentUIDs[uid, default: []].compactMap { objects[$0] }
    }
}
