import Basics
import Diagnosis
import Documents
import GatewayKinds
import Kinds
import NetworkFaults
import Objects
import Store
import Views

/// Of the kinds that grow with the cluster, a question about one namespace reads only what the
/// rules ask for, and what may refer to that namespace. See docs/internals/why.md.
extension ViewLoader {
    static let deferredKinds: Set<ResourceKind> = Set(
        [.namespace, .node, .persistentVolume, .service, .ingress] + namespacedGatewayKinds)
    /// A Node has such a condition only while it has faults to report.
    static let faultConditions: [String] = NetworkFault.Area.allCases.map(\.rawValue)

    private static let namespacedGatewayKinds: [ResourceKind] = GatewayAPI.kinds.filter(
        \.isNamespaced)
    /// For more than so many objects, their whole kind is read.
    private static let partsMax: Int = 256
    /// No object has a longer key, but a setting can name one.
    private static let keyBytesMax: Int = 1024
    private static let hostsMax: Int = 16

    /// Reads what has been asked of the view in vain. Returns whether there was anything, in which
    /// case what was concluded from the view does not hold.
    @discardableResult
    mutating func loadMissed() async throws(APIError) -> Bool {
        let missed: [ResourceKind: [ObjectID]] = Dictionary(grouping: view.takeMissed(), by: \.kind)
        let before: Int = progress
        for (kind, ids) in missed {
            let parts: [ObjectID] = ids.filter { $0 != ObjectID(kind) }
            if parts.count > Self.partsMax {
                try await loadRest(of: kind)
            } else {
                try await load(parts: parts)
            }
        }
        // A rule may have searched a whole kind only because one of those seemed to be missing.
        guard progress == before else { return true }
        for (kind, ids) in missed where ids.contains(ObjectID(kind)) {
            try await loadRest(of: kind)
        }
        return progress != before
    }

    /// Reads what the rules are sure to ask for, and the nodes that report faults of any namespace.
    mutating func loadNeighbours(of namespace: String) async throws(APIError) {
        try await load(
            parts: Self.deferredKinds.filter(\.isNamespaced).map {
                ObjectID($0, namespace)
            } + [ObjectID(.namespace, "", namespace)])
        view.askForReferences()
        try await loadMissed()
        try await load(.node, mentioning: Self.faultConditions)
    }

    /// Reads the Ingresses that may take routes from those of the namespace, or lose them.
    mutating func loadRivals(ofIngressesIn namespace: String) async throws(APIError) {
        let hosts: Set<String> = Set(
            view.all(.ingress, in: namespace).flatMap { NetworkingV1.Ingress($0).spec.rules }
                .map(\.host))
        if hosts.contains("") || hosts.count > Self.hostsMax {
            try await loadRest(of: .ingress)
        } else if !hosts.isEmpty {
            try await load(.ingress, mentioning: hosts.map { "\"\($0)\"" })
        }
    }

    /// Reads the objects of other namespaces that may have findings which concern the scope.
    mutating func loadReferrers(to scope: FindingScope) async throws(APIError) {
        guard let kind: ResourceKind = scope.subject?.kind, !scope.home.isEmpty else { return }
        // A proxy's report is put under the first finding about its route, which may be a conflict.
        let isReported: Bool = (view.observations.routes ?? []).contains {
            $0.subjects.first?.namespace == scope.home
        }
        if kind == .ingress || kind == .namespace || isReported {
            try await loadRivals(ofIngressesIn: scope.home)
        }
        // Routes attach to any Gateway, but reach other objects only through a grant.
        guard
            GatewayAPI.kinds.contains(kind)
                || !view.all(GatewayAPI.referenceGrant, in: scope.home).isEmpty
        else { return }
        for other in Self.namespacedGatewayKinds {
            try await load(other, mentioning: ["\"\(scope.home)\""])
        }
    }

    mutating func loadRest(of kind: ResourceKind) async throws(APIError) {
        guard view.defers(kind) else { return }
        view.stopDeferring(kind)
        try await load(ObjectID(kind))
    }

    /// Grows when the view learns something that differs from what it assumed.
    private var progress: Int {
        Self.deferredKinds.reduce(damaged.count) { $0 + view.count($1, in: nil) }
    }

    private mutating func load(parts all: [ObjectID]) async throws(APIError) {
        let parts: [ObjectID] = all.filter(view.mayLack)
        var ranges: [(ResourceKind, KeyRange)] = parts.filter(\.name.isEmpty).map {
            ($0.kind, $0.kind.prefix(namespace: $0.namespace))
        }
        let named: [ObjectID] = parts.filter {
            !$0.name.isEmpty && $0.key.count <= Self.keyBytesMax
        }
        let present: Set<Bytes> = try await readable.past.existing(named.map(\.key), at: revision)
        ranges += named.filter { present.contains($0.key) }.map { ($0.kind, .key($0.key)) }
        var homes: Set<ObjectID> = []
        for (kind, keys) in ranges {
            for object in try await add(kind, in: keys) where !object.namespace.isEmpty {
                homes.insert(ObjectID(.namespace, "", object.namespace))
            }
        }
        view.noteRead(parts)
        // The rules pass over an object whose namespace is being deleted.
        if !homes.isEmpty { try await load(parts: Array(homes)) }
    }

    private mutating func load(_ kind: ResourceKind, mentioning words: [String])
        async throws(APIError)
    {
        try await add(kind, in: kind.prefix()) { $0.mentions(anyOf: words) }
    }

    @discardableResult
    private mutating func add(
        _ kind: ResourceKind, in keys: KeyRange, where isWanted: (KeyValue) -> Bool = { _ in true }
    ) async throws(APIError) -> [Object] {
        guard view.defers(kind) else { return [] }
        let found: [Object] = try await read(kind, in: keys, where: isWanted)
        for object in found { view.insert(object) }
        if damaged[kind] != nil { try await loadRest(of: kind) }
        return found
    }
}
