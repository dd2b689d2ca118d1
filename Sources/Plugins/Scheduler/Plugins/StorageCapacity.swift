import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling

/// Where a claim's driver has reported room for its volume.
struct StorageCapacity: Sendable {
    static let byClass: ObjectIndex = ObjectIndex { cached in
        cached.object?.json["storageClassName"]?.stringValue.map { [$0] } ?? []
    }

    /// Nil if the driver reports no capacity.
    private var places: [LabelSelector]?

    init(for claim: Object, of storageClass: Object, _ view: ClusterView) {
        let driver: String = storageClass.json["provisioner"]?.stringValue ?? ""
        guard view.object(.csiDriver, "", driver)?.spec["storageCapacity"] == true,
            claim.annotation(VolumeRules.selectedNode) == nil
        else { return }
        let size: Quantity = VolumeRules.request(of: claim)
        let reports: [Object] = view.all(
            .csiStorageCapacity, index: Self.byClass, key: storageClass.name)
        places = reports.compactMap { report -> LabelSelector? in
            guard let room = Quantity(report.json["maximumVolumeSize"] ?? report.json["capacity"]),
                room >= size, let topology: JSON = report.json["nodeTopology"]
            else { return nil }
            return LabelSelector(stored: topology)
        }
    }

    func suffices(on node: NodeState) -> Bool {
        places?.contains { place in place.matches { node.labels[$0] } } ?? true
    }
}
