import Basics
import Documents
import Kinds
import Objects
import Views

/// How the members of a StatefulSet change, and which claims are theirs.
struct Growth {
    let set: Object
    private let before: Range<Int64>
    private let after: Range<Int64>

    /// Without `now`, all members of `target` are new.
    init(_ target: Object, from now: Object?) {
        func ordinals(_ set: Object) -> Range<Int64> {
            let start: Int64 = max(0, set.asStatefulSet.spec.ordinals.start)
            return start..<start.saturatingAdd(max(0, set.asStatefulSet.spec.replicas ?? 1))
        }
        self.set = target
        before = now.map(ordinals) ?? 0..<0
        after = ordinals(target)
    }

    /// Whether a member's claims are deleted when the set is scaled down.
    var deletesScaled: Bool {
        self.set.asStatefulSet.spec.persistentVolumeClaimRetentionPolicy.whenScaled == "Delete"
    }

    var changesMembers: Bool { before != after }

    /// Whether the claim belongs to a member that is added.
    func adds(_ claim: ObjectName) -> Bool {
        ordinal(of: claim).map { after.contains($0) && !before.contains($0) } ?? false
    }

    func removes(_ claim: ObjectName) -> Bool {
        ordinal(of: claim).map { before.contains($0) && !after.contains($0) } ?? false
    }

    /// The pod that the claim is for, if that is no member afterwards.
    func surplusPod(of claim: ObjectName) -> ObjectName? {
        guard let ordinal: Int64 = ordinal(of: claim), !after.contains(ordinal) else { return nil }
        return ObjectName(.pod, namespace: set.namespace, name: "\(set.name)-\(ordinal)")
    }

    private func ordinal(of claim: ObjectName) -> Int64? {
        guard claim.namespace == set.namespace else { return nil }
        for template in set.asStatefulSet.spec.volumeClaimTemplates {
            let prefix = "\(template.metadata.name)-\(set.name)-"
            guard claim.name.hasPrefix(prefix) else { continue }
            if let ordinal = Int64(claim.name.dropFirst(prefix.count)) { return ordinal }
        }
        return nil
    }
}
