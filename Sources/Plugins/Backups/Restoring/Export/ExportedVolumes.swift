import Basics
import Catalogue
import ClusterView
import Documents
import Host
import Kinds
import Objects
import PodRules
import Views
import VolumeCopies

/// Makes local volumes ones that a kubelet mounts where they lie, and that belong to Rancher's
/// local-path-provisioner. Its manifest and k3s define the class `local-path`, which they could not
/// apply over a class of another provisioner.
struct ExportedVolumes {
    static let provisioner: String = "rancher.io/local-path"

    /// The `storage` folder of each node.
    private var folders: [String: String] = [:]

    mutating func note(node: Object) { folders[node.name] = node.annotation(VolumeRules.localPath) }

    /// Throws for a volume that no pod may use yet, because a kubelet would not wait.
    func handOver(volume object: Object) throws(HostError) -> JSON {
        guard let local = LocalVolume(object.json) else { return object.json }
        guard VolumeHold.holder(of: object) == nil, object.annotation("martlet.io/swap-hold") == nil
        else {
            throw HostError(
                "the volume of \(local.claim) is being moved or restored; export again when that"
                    + " has ended")
        }
        var volume = CoreV1.PersistentVolume(object)
        volume.metadata.annotations["pv.kubernetes.io/provisioned-by"] = Self.provisioner
        volume.metadata.annotations["local.path.provisioner/selected-node"] = local.node
        // An agent looks in its own folder, so the stored path is stale if that has moved.
        if let folder: String = folders[local.node], let place = local.places.dropFirst().first {
            volume.spec.local.path = "\(folder)/\(place.name)"
        }
        let wasHostPath: Bool = object.annotation("martlet.io/former-source") == "hostPath"
        if local.isUnused || wasHostPath, volume.spec.local.exists {
            // For a `local` volume, a kubelet creates no directory, and applies a pod's `fsGroup`.
            volume.spec.hostPath.path = volume.spec.local.path
            volume.spec.hostPath.type = local.isUnused ? "DirectoryOrCreate" : "Directory"
            volume.spec.local = .absent
        }
        return volume.json
    }

    static func handOver(claim: Object) -> JSON {
        var changed: Object = claim
        for group in ["volume.kubernetes.io", "volume.beta.kubernetes.io"] {
            let key: String = group + "/storage-provisioner"
            guard claim.annotation(key) == VolumeRules.localProvisioner else { continue }
            changed.setAnnotation(key, provisioner)
        }
        return changed.json
    }

    static func handOver(class object: Object) -> JSON {
        var changed = StorageV1.StorageClass(object)
        if changed.provisioner == VolumeRules.localProvisioner { changed.provisioner = provisioner }
        return changed.json
    }
}
