import Documents
import Kinds
import Objects
import Reconciling

/// Keeps the volumes of each CSI driver on a node within the count in its CSINode.
struct NodeVolumeLimits: Sendable {
    private let view: ClusterView
    private let wanted: Set<CSIVolume>

    /// Nil if no limit can apply to the claims.
    init?(_ claims: [Object], _ view: ClusterView) {
        guard view.count(.csiNode) > 0 else { return nil }
        self.view = view
        wanted = Set(claims.compactMap { Self.volume(of: $0, view) })
    }

    /// A claim without a volume counts as one of its provisioner.
    private static func volume(of claim: Object, _ view: ClusterView) -> CSIVolume? {
        let name: String = claim.spec["volumeName"]?.stringValue ?? ""
        if let bound: Object = view.object(.persistentVolume, "", name) { return CSIVolume(bound) }
        let driver: JSON? = VolumeRules.storageClass(of: claim, in: view)?.json["provisioner"]
        return driver?.stringValue.map { CSIVolume(driver: $0, handle: "claim " + claim.uid) }
    }

    func refusal(_ index: Int, _ cluster: ClusterState) -> Refusal? {
        let node: String = cluster.nodes[index].name
        for entry in view.object(.csiNode, "", node)?.spec["drivers"]?.elements ?? [] {
            let driver: String = entry["name"]?.stringValue ?? ""
            let own: Set<CSIVolume> = wanted.filter { $0.driver == driver }
            guard !own.isEmpty, let limit: Int64 = entry.path("allocatable", "count")?.intValue
            else { continue }
            let present: Set<CSIVolume> = volumes(on: node, cluster.loads[index]).filter {
                $0.driver == driver
            }
            if !own.isSubset(of: present), present.union(own).count > limit {
                return .forNow("node(s) exceed max volume count")
            }
        }
        return nil
    }

    /// Those of the node's pods, and those that are still attached.
    private func volumes(on node: String, _ load: NodeLoad) -> Set<CSIVolume> {
        var result: Set<CSIVolume> = []
        for key in load.claims.keys {
            let parts: [String] = key.split(separator: "/", maxSplits: 1).map(String.init)
            guard parts.count == 2,
                let claim: Object = view.object(.persistentVolumeClaim, parts[0], parts[1]),
                let volume: CSIVolume = Self.volume(of: claim, view)
            else { continue }
            result.insert(volume)
        }
        for attachment in view.all(
            .volumeAttachment, index: VolumeRules.attachmentsByNode, key: node)
        {
            let name: JSON? = attachment.spec.path("source", "persistentVolumeName")
            let volume: Object? = view.object(.persistentVolume, "", name?.stringValue ?? "")
            if let volume = volume.flatMap(CSIVolume.init) { result.insert(volume) }
        }
        return result
    }
}
