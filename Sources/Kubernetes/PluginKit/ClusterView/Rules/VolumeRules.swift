import Documents
import Kinds
public import ObjectCache
public import Objects
import Views

/// How claims, volumes and pods relate. The storage controllers and the scheduler must agree.
public enum VolumeRules {
    /// On a claim: the node that its volume is to be provisioned for.
    public static let selectedNode: String = "volume.kubernetes.io/selected-node"
    public static let boundByController: String = "pv.kubernetes.io/bound-by-controller"
    public static let noProvisioner: String = "kubernetes.io/no-provisioner"
    public static let localProvisioner: String = "martlet.io/local-path"
    /// On a Node: the directory for provisioned volumes.
    public static let localPath: String = "martlet.io/local-storage-path"

    /// Volumes by the `namespace/name` of their claim, or by their class if they have no claim.
    public static let volumeIndex: ObjectIndex = ObjectIndex { cached in
        guard let volume: Object = cached.object else { return [] }
        let claim: CoreV1.ObjectReference = CoreV1.PersistentVolume(volume).spec.claimRef
        return [claim.exists ? "\(claim.namespace)/\(claim.name)" : className(of: volume) ?? ""]
    }

    /// VolumeAttachments by their node.
    public static let attachmentsByNode: ObjectIndex = ObjectIndex { cached in
        cached.object?.boundNode.map { [$0] } ?? []
    }

    /// The claims that a pod mounts, including those of its ephemeral volumes.
    public static func claims(of pod: Object) -> [(name: String, isEphemeral: Bool)] {
        CoreV1.Pod(pod).spec.volumes.compactMap { volume in
            if volume.ephemeral.exists { return ("\(pod.name)-\(volume.name)", true) }
            return volume.persistentVolumeClaim.ifPresent.map { ($0.claimName, false) }
        }
    }

    /// The class of a claim or volume. The deprecated annotation takes precedence.
    public static func className(of object: Object) -> String? {
        object.annotation("volume.beta.kubernetes.io/storage-class")
            ?? CoreV1.PersistentVolumeClaim(object).spec.storageClassName
    }

    public static func storageClass(of claim: Object, in view: ClusterView) -> Object? {
        className(of: claim).flatMap { view.object(.storageClass, "", $0) }
    }

    public static func waitsForConsumer(_ storageClass: Object?) -> Bool {
        storageClass.flatMap { StorageV1.StorageClass($0).volumeBindingMode }
            == "WaitForFirstConsumer"
    }

    public static func capacity(of volume: Object) -> Quantity {
        Quantity(CoreV1.PersistentVolume(volume).spec.capacity["storage"]) ?? .zero
    }

    public static func request(of claim: Object) -> Quantity {
        Quantity(CoreV1.PersistentVolumeClaim(claim).spec.resources.requests["storage"]) ?? .zero
    }

    public static func isReserved(_ volume: Object, for claim: Object) -> Bool {
        let holder: CoreV1.ObjectReference = CoreV1.PersistentVolume(volume).spec.claimRef
        return holder.namespace == claim.namespace && holder.name == claim.name
            && (holder.uid.isEmpty || holder.uid == claim.uid)
    }

    /// Why the volume cannot serve the claim; nil if it can.
    public static func mismatch(_ volume: Object, _ claim: Object) -> String? {
        let offered: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(volume).spec
        let wanted: CoreV1.PersistentVolumeClaimSpec = CoreV1.PersistentVolumeClaim(claim).spec
        if volume.isBeingDeleted { return "it is being deleted" }
        if capacity(of: volume) < request(of: claim) { return "it is too small" }
        if offered.volumeMode != wanted.volumeMode { return "its volumeMode differs" }
        if !wanted.accessModes.allSatisfy(offered.accessModes.contains) {
            return "it lacks an access mode"
        }
        if offered.volumeAttributesClassName ?? "" != wanted.volumeAttributesClassName ?? "" {
            return "its volumeAttributesClassName differs"
        }
        let sharesClass: Bool = className(of: volume) ?? "" == className(of: claim) ?? ""
        return sharesClass || isReserved(volume, for: claim) ? nil : "its storageClassName differs"
    }

    /// The suitable volume whose `claimRef` names the claim.
    public static func reservedVolume(for claim: Object, in view: ClusterView) -> Object? {
        view.all(.persistentVolume, index: volumeIndex, key: "\(claim.namespace)/\(claim.name)")
            .first { isReserved($0, for: claim) && mismatch($0, claim) == nil }
    }

    /// The free volumes that suit the claim: fewest access modes first, then the smallest.
    public static func freeVolumes(for claim: Object, in view: ClusterView) -> [Object] {
        let selector = LabelSelector(
            stored:
                CoreV1.PersistentVolumeClaim(claim).spec.selector.ifPresent?.json ?? [:])
        func rank(_ volume: Object) -> (Int, Quantity) {
            (CoreV1.PersistentVolume(volume).spec.accessModes.count, capacity(of: volume))
        }
        return view.all(.persistentVolume, index: volumeIndex, key: className(of: claim) ?? "")
            .filter { !CoreV1.PersistentVolume($0).spec.claimRef.exists }
            .filter { mismatch($0, claim) == nil && selector.matches($0) }
            .sorted { rank($0) < rank($1) }
    }

    /// The volume with its `claimRef` set to the claim.
    public static func reserving(_ volume: Object, for claim: Object) -> Object {
        var changed = CoreV1.PersistentVolume(volume)
        guard changed.spec.claimRef.uid != claim.uid else { return volume }
        if !changed.spec.claimRef.exists { changed.metadata.annotations[boundByController] = "yes" }
        var holder = CoreV1.ObjectReference()
        holder.kind = claim.kind.kind
        holder.apiVersion = claim.kind.apiVersion
        holder.namespace = claim.namespace
        holder.name = claim.name
        holder.uid = claim.uid
        holder.resourceVersion = String(claim.revision)
        changed.spec.claimRef = holder
        return Object(kind: volume.kind, json: changed.json, revision: volume.revision)
    }
}
