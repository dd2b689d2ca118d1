import Documents
import Kinds
import Objects
import PodRules
import Reconciling
import Views

/// The volume plugins for the claims of one pod.
struct PodVolumes: Sendable {
    /// A claim that waits for its first consumer.
    private struct OpenClaim: Sendable {
        let claim: Object
        let storage: StorageV1.StorageClass
        let free: [(volume: Object, affinity: NodeAffinity)]
        let capacity: StorageCapacity
    }

    private(set) var claims: [Object] = []
    /// The first claim that must be bound before the pod can be.
    private(set) var awaited: String?
    private var limits: [(affinity: NodeAffinity, reason: String)] = []
    private var zones: [(key: String, values: [String])] = []
    private var exclusive: [String] = []
    private var open: [OpenClaim] = []
    private var counts: NodeVolumeLimits?

    /// Throws if no node can take the pod. The volumes in `taken` are promised to other pods.
    init(
        _ pod: Object, _ profile: Profile, _ view: ClusterView, taken: Set<ObjectReference>
    ) throws(Refusal) {
        let binds: Bool = profile.filters.contains(.volumeBinding)
        for (name, isEphemeral) in VolumeRules.claims(of: pod) {
            if claims.contains(where: { $0.name == name }) { continue }
            let subject: String = "persistentvolumeclaim \"\(name)\""
            guard let claim: Object = view.object(.persistentVolumeClaim, pod.namespace, name)
            else {
                throw .final(subject + " not found")
            }
            if claim.isBeingDeleted { throw .final(subject + " is being deleted") }
            if isEphemeral, claim.controllerOwner?.uid != pod.uid {
                throw .final(subject + " was not created for this pod")
            }
            claims.append(claim)
            let typed = CoreV1.PersistentVolumeClaim(claim)
            if profile.filters.contains(.volumeRestrictions),
                typed.spec.accessModes.contains("ReadWriteOncePod")
            {
                exclusive.append("\(pod.namespace)/\(name)")
            }
            let volume: Object? = view.object(.persistentVolume, "", typed.spec.volumeName)
            if let volume, typed.status.phase == "Bound" {
                if VolumeHold.holder(of: volume) != nil {
                    throw .final(
                        volume.annotation("martlet.io/swap-hold") == nil
                            ? subject + " is being moved"
                            : subject + " waits for all pods with an earlier volume to stop")
                }
                restrict(to: volume, profile)
            } else if binds {
                if typed.status.phase == "Lost" { throw .final(subject + " has lost its volume") }
                try addUnbound(claim, profile, view, taken: taken)
            }
        }
        if !claims.isEmpty, profile.filters.contains(.nodeVolumeLimits) {
            counts = NodeVolumeLimits(claims, view)
        }
        open.sort { VolumeRules.request(of: $0.claim) < VolumeRules.request(of: $1.claim) }
    }

    private mutating func addUnbound(
        _ claim: Object, _ profile: Profile, _ view: ClusterView, taken: Set<ObjectReference>
    ) throws(Refusal) {
        guard let storage: Object = VolumeRules.storageClass(of: claim, in: view),
            VolumeRules.waitsForConsumer(storage),
            CoreV1.PersistentVolumeClaim(claim).spec.volumeName.isEmpty
        else { throw .final("pod has unbound immediate PersistentVolumeClaims") }
        awaited = awaited ?? claim.name
        if let volume: Object = VolumeRules.reservedVolume(for: claim, in: view) {
            return restrict(to: volume, profile)
        }
        let isProvisioning: Bool = claim.annotation(VolumeRules.selectedNode) != nil
        let all: [Object] = isProvisioning ? [] : VolumeRules.freeVolumes(for: claim, in: view)
        let free: [Object] = all.filter { !taken.contains(ObjectReference($0)) }
        open.append(
            OpenClaim(
                claim: claim, storage: StorageV1.StorageClass(storage),
                free: free.map { ($0, Self.affinity(of: $0)) },
                capacity: StorageCapacity(for: claim, of: storage, view)))
    }

    private static func affinity(of volume: Object) -> NodeAffinity {
        NodeAffinity(selector: CoreV1.PersistentVolume(volume).spec.nodeAffinity.required.json)
    }

    private mutating func restrict(to volume: Object, _ profile: Profile) {
        if profile.filters.contains(.volumeBinding) {
            let reason: String = "node(s) didn't match PersistentVolume's node affinity"
            limits.append((Self.affinity(of: volume), reason))
        }
        guard profile.filters.contains(.volumeZone) else { return }
        for level in ["zone", "region"] {
            let key: String = "topology.kubernetes.io/" + level
            let legacy: String? = volume.label("failure-domain.beta.kubernetes.io/" + level)
            guard let list: String = volume.label(key) ?? legacy else { continue }
            zones.append((key, list.split(separator: "__").map(String.init)))
        }
    }

    /// About the work of filtering that many nodes, in the units of `Round.effort`.
    func effort(nodeCount: Int) -> Int {
        open.reduce(claims.count) { $0 + $1.free.count } * (10 + nodeCount)
    }

    func refusal(_ index: Int, _ cluster: ClusterState) -> Refusal? {
        for limit in limits where !cluster.nodes[index].matches(limit.affinity) {
            return .final(limit.reason)
        }
        for zone in zones
        where cluster.nodes[index].labels[zone.key].map(zone.values.contains) == false {
            return .final("node(s) had no available volume zone")
        }
        if choices(on: cluster.nodes[index]) == nil {
            let isFull: Bool = open.contains { !$0.capacity.suffices(on: cluster.nodes[index]) }
            if isFull { return .final("node(s) did not have enough free storage") }
            return .final("node(s) didn't find available persistent volumes to bind")
        }
        if let refusal: Refusal = counts?.refusal(index, cluster) { return refusal }
        guard exclusive.contains(where: { cluster.claimUsers[$0] != nil }) else { return nil }
        return .forNow("node(s) unavailable because another pod uses a ReadWriteOncePod claim")
    }

    /// The writes that reserve a volume, or ask for one, for each open claim.
    func reservations(on node: NodeState) -> [(old: Object, new: JSON)] {
        zip(open, choices(on: node) ?? []).map { entry, volume in
            if let volume { return (volume, VolumeRules.reserving(volume, for: entry.claim).json) }
            var claim: Object = entry.claim
            claim.setAnnotation(VolumeRules.selectedNode, node.name)
            return (entry.claim, claim.json)
        }
    }

    /// For each open claim an existing volume, or nil to provision one.
    private func choices(on node: NodeState) -> [Object?]? {
        var chosen: [Object?] = []
        for entry in open {
            let match = entry.free.first { option in
                node.matches(option.affinity) && !chosen.contains { $0?.name == option.volume.name }
            }
            guard match != nil || canProvision(entry, on: node) else { return nil }
            chosen.append(match?.volume)
        }
        return chosen
    }

    private func canProvision(_ entry: OpenClaim, on node: NodeState) -> Bool {
        if let selected: String = entry.claim.annotation(VolumeRules.selectedNode) {
            return selected == node.name
        }
        let provisioner: String = entry.storage.provisioner
        if provisioner == VolumeRules.noProvisioner { return false }
        if provisioner == VolumeRules.localProvisioner, !node.hasLocalStorage { return false }
        guard entry.capacity.suffices(on: node) else { return false }
        let allowed: [CoreV1.TopologySelectorTerm] = entry.storage.allowedTopologies
        if allowed.isEmpty { return true }
        return allowed.contains { term in
            term.matchLabelExpressions.allSatisfy {
                node.labels[$0.key].map($0.values.contains) == true
            }
        }
    }
}
