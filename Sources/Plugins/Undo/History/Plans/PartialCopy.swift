import AddressRecords
import Basics
import ClusterView
import Documents
import GatewayKinds
import Kinds
import Objects
import Store
import Views

/// Reads the part of a cluster that can affect a trial in some namespaces.
///
/// That is those namespaces and the objects of the cluster. Of other namespaces, it is what
/// competes for nodes and volumes, and what shares a route. See docs/internals/plans.md.
struct PartialCopy {
    /// For more namespaces, one scan of a kind is cheaper than a read in each.
    private static let separateReadsMax: Int = 8
    /// A trial needs few or none of these.
    private static let siftedKinds: [ResourceKind] = [
        .event, .ipAddress, .namespace, .persistentVolume, .persistentVolumeClaim, .pod,
    ]
    /// Those of all namespaces count.
    private static let sharedKinds: [ResourceKind] = [
        .resourceClaim, .csiStorageCapacity, GatewayAPI.gateway, GatewayAPI.listenerSet,
        GatewayAPI.referenceGrant,
    ]
    private static let routeKinds: [ResourceKind] = [
        GatewayAPI.httpRoute, GatewayAPI.grpcRoute, GatewayAPI.tlsRoute, GatewayAPI.tcpRoute,
        GatewayAPI.udpRoute,
    ]
    private static let ingressHosts: Excerpt = Excerpt([["spec", "rules", "host"]])
    private static let gatewayReferences: Excerpt = Excerpt([
        ["spec", "parentRefs", "namespace"], ["spec", "rules", "backendRefs", "namespace"],
        ["spec", "listeners", "tls", "certificateRefs", "namespace"],
    ])
    private static let namespaceState: Excerpt = Excerpt(
        ["name", "labels", "deletionTimestamp"].map { ["metadata", $0] })
    private static let nodeState: Excerpt = Excerpt([
        ["metadata", "name"], ["spec"], ["status", "allocatable"], ["status", "conditions"],
    ])
    private static let volumeState: Excerpt = Excerpt([
        ["metadata", "annotations"], ["metadata", "deletionTimestamp"], ["spec", "claimRef"],
        ["spec", "csi"], ["status", "phase"],
    ])
    private static let owners: Excerpt = Excerpt([["metadata", "ownerReferences"]])
    private static let claimedVolume: Excerpt = Excerpt([["spec", "volumeName"]])
    private static let podVolumes: Excerpt = Excerpt([
        ["metadata", "name"], ["metadata", "namespace"], ["spec", "volumes"],
    ])

    private let past: Past
    private let reach: Set<String>
    private var question: PlanQuestion
    private var copy: ObjectCopy = ObjectCopy(hidesSecrets: true)

    private init(past: Past, reach: Set<String>, question: PlanQuestion) {
        (self.past, self.reach, self.question) = (past, reach, question)
    }

    /// The question with its objects.
    static func complete(_ question: PlanQuestion, in namespaces: Set<String>, _ past: Past)
        async throws(APIError) -> PlanQuestion
    {
        var part = PartialCopy(past: past, reach: namespaces, question: question)
        try await part.readReach()
        try await part.readIngresses()
        try await part.readGatewayReferences()
        try await part.readPlaces()
        part.question.objects = part.copy.objects(in: .all)
        part.question.isPartial = true
        return part.question
    }

    private mutating func readReach() async throws(APIError) {
        // The kinds of the Gateway API are stand-ins, which equal their kinds only in their keys.
        var done: Set<KeyRange> = Set(Self.siftedKinds.map { $0.prefix() })
        for kind in GatewayAPI.kinds + Kinds.all.filter(\.isStored).map(\.storageKind)
        where done.insert(kind.prefix()).inserted {
            if kind.isNamespaced, !Self.sharedKinds.contains(kind) {
                try await read(kind, in: reach)
            } else {
                try await read(kind.prefix())
            }
        }
    }

    // MARK: Routes

    /// Two Ingresses can only be in conflict if they have a host in common.
    private mutating func readIngresses() async throws(APIError) {
        func hosts(_ value: Bytes) -> [String] {
            NetworkingV1.Ingress(Self.ingressHosts.json(of: value)).spec.rules.map(\.host)
        }
        let own: Set<String> = Set(ownValues(.ingress).flatMap(hosts))
        guard !own.isEmpty else { return }
        try await read(ResourceKind.ingress.prefix()) { !own.isDisjoint(with: hosts($0.value)) }
    }

    /// Reads what Gateways and routes of the reach refer to, and the routes that refer to it.
    private mutating func readGatewayReferences() async throws(APIError) {
        func texts(_ json: JSON) -> [String] {
            json.stringValue.map { [$0] }
                ?? (json.objectValue?.map(\.value) ?? json.elements).flatMap(texts)
        }
        func namespaces(_ value: Bytes) -> [String] {
            texts(Self.gatewayReferences.json(of: value))
        }
        let named: Set<String> = Set(GatewayAPI.kinds.flatMap(ownValues).flatMap(namespaces))
        for kind: ResourceKind in [.service, .secret] {
            try await read(kind, in: named.subtracting(reach).subtracting([""]))
        }
        for kind in Self.routeKinds {
            try await read(kind.prefix()) { [reach] in !reach.isDisjoint(with: namespaces($0.value))
            }
        }
    }

    // MARK: Nodes and volumes

    /// Reads the pods, claims and volumes, and the namespaces of all that has been read.
    private mutating func readPlaces() async throws(APIError) {
        let volumes: [Bytes: KeyValue] = try await readVolumes()
        var namespaces: [String: KeyValue] = [:]
        var labels: [String: JSON] = [:]
        try await past.scan(RangeRequest(ResourceKind.namespace.prefix(), revision: past.newest)) {
            stored in
            let state = Object(kind: .namespace, json: Self.namespaceState.json(of: stored.value))
            namespaces[state.name] = stored
            guard !reach.contains(state.name), !state.isBeingDeleted else { return }
            labels[state.name] = state.metadata["labels"] ?? [:]
        }
        let nodes: [Object] = ownValues(.node).map {
            Object(kind: .node, json: Self.nodeState.json(of: $0))
        }
        var pods = OutsidePods(
            namespaceLabels: labels, nodes: nodes, restingClaims: Set(volumes.keys))
        try await read(ResourceKind.pod.prefix()) { !pods.absorb($0.value) }
        question.resting = pods.resting
        try await readClaims(sparing: volumes)
        // The rules about NetworkPolicies read the labels of the ingress proxy's namespace.
        let homes: Set<String> = Set(
            copy.objects(in: .all).map { TrialReach.home($0.key) } + [IngressIdentity.namespace]
        )
        .union(reach).subtracting([""])
        for name in homes {
            if let stored: KeyValue = namespaces[name] { try copy.add(stored) }
        }
        try await read(.serviceAccount, in: homes.subtracting(reach))
        try addOwners(among: namespaces.filter { !homes.contains($0.key) })
    }

    /// Adds those of these Namespaces that own a copied object, which a trial would else collect.
    private mutating func addOwners(among namespaces: [String: KeyValue]) throws(APIError) {
        var absent: [String: KeyValue] = namespaces
        var unread: [Bytes] = copy.objects(in: .all).map { $0.value }
        while let value: Bytes = unread.popLast() {
            let links: JSON? = Self.owners.json(of: value).path("metadata", "ownerReferences")
            for owner in links?.elements ?? [] where owner["kind"] == "Namespace" {
                guard let name: String = owner["name"]?.stringValue,
                    let stored: KeyValue = absent.removeValue(forKey: name)
                else { continue }
                try copy.add(stored)
                unread.append(stored.value)
            }
        }
    }

    /// Returns, by the keys of their claims, the volumes that it has left out: those that are bound
    /// outside the reach, and for which no node has a driver with a limit.
    private mutating func readVolumes() async throws(APIError) -> [Bytes: KeyValue] {
        var resting: [Bytes: KeyValue] = [:]
        let written: Set<Bytes> = Set(question.changes.map { $0.key })
        try await read(ResourceKind.persistentVolume.prefix()) { [reach] stored in
            let json: JSON = Self.volumeState.json(of: stored.value)
            let object = Object(kind: .persistentVolume, json: json)
            let volume = CoreV1.PersistentVolume(json)
            let maker: String? = object.annotation("pv.kubernetes.io/provisioned-by")
            let claim: CoreV1.ObjectReference = volume.spec.claimRef
            let key: Bytes = ResourceKind.persistentVolumeClaim.key(
                namespace: claim.namespace, name: claim.name)
            guard volume.status.phase == "Bound", !object.isBeingDeleted, !volume.spec.csi.exists,
                maker == nil || maker == VolumeRules.localProvisioner,
                !reach.contains(claim.namespace), !written.contains(stored.key),
                resting[key] == nil
            else { return true }
            resting[key] = stored
            return false
        }
        return resting
    }

    /// Leaves out these volumes and their claims, unless a pod or a claim of the trial names them.
    private mutating func readClaims(sparing volumes: [Bytes: KeyValue]) async throws(APIError) {
        let (kind, keys) = (ResourceKind.persistentVolumeClaim, ResourceKind.pod.prefix())
        try await read(kind, in: reach)
        let asked: Set<Bytes> = Set(
            ownValues(kind).map {
                let claim = CoreV1.PersistentVolumeClaim(Self.claimedVolume.json(of: $0))
                return ResourceKind.persistentVolume.key(namespace: "", name: claim.spec.volumeName)
            })
        let used: Set<Bytes> = Set(
            copy.objects(in: keys).flatMap { stored -> [Bytes] in
                let pod = Object(kind: .pod, json: Self.podVolumes.json(of: stored.value))
                return VolumeRules.claims(of: pod).map {
                    kind.key(namespace: pod.namespace, name: $0.name)
                }
            })
        var spared: Set<Bytes> = []
        for (claim, volume) in volumes {
            if used.contains(claim) || asked.contains(volume.key) {
                try copy.add(volume)
            } else {
                spared.insert(claim)
            }
        }
        try await read(kind.prefix()) { !spared.contains($0.key) }
    }

    // MARK: Reading

    /// Those of the reach that have been read, and those that the change writes.
    private func ownValues(_ kind: ResourceKind) -> [Bytes] {
        let keys: KeyRange = kind.prefix()
        let stored: [PlanQuestion.Stored] = copy.objects(in: keys).filter {
            !kind.isNamespaced || reach.contains(TrialReach.home($0.key))
        }
        return (stored + question.changes.filter { keys.contains($0.key) }).map { $0.value }
    }

    private mutating func read(_ kind: ResourceKind, in namespaces: Set<String>)
        async throws(APIError)
    {
        guard namespaces.count <= Self.separateReadsMax else {
            return try await read(kind.prefix()) { namespaces.contains(TrialReach.home($0.key)) }
        }
        for name in namespaces.sorted() { try await read(kind.prefix(namespace: name)) }
    }

    private mutating func read(_ keys: KeyRange, where isWanted: (KeyValue) -> Bool = { _ in true })
        async throws(APIError)
    {
        try await copy.read(keys, past, at: past.newest, where: isWanted)
    }
}

extension Excerpt {
    /// Null for a value that is not an object.
    func json(of value: Bytes) -> JSON {
        (try? JSON.parse(text(of: try StoredValue(value)))) ?? .null
    }
}
