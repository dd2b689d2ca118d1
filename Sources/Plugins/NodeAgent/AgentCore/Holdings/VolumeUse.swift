package import Objects
package import Views

/// A pod's volume that another program has to mount.
package struct VolumeUse: Sendable {
    package let pod: Object
    package let volume: CoreV1.Volume
    /// Nil for a volume that the pod describes itself.
    package private(set) var claim: Object?
    /// Of the claim's PersistentVolume; absent without a claim.
    package private(set) var spec: CoreV1.PersistentVolumeSpec = .absent
    /// The name of the PersistentVolume, or else of the volume.
    package private(set) var sourceName: String

    package init(_ volume: CoreV1.Volume, of pod: Object) {
        (self.volume, self.pod, sourceName) = (volume, pod, volume.name)
    }

    package init(_ volume: CoreV1.Volume, of pod: Object, claim: Object, bound: Object) {
        self.init(volume, of: pod)
        (self.claim, spec, sourceName) = (claim, CoreV1.PersistentVolume(bound).spec, bound.name)
    }

    package var name: String { volume.name }

    /// Where it is mounted, below the kubelet root.
    package var path: String {
        CSIMount(self)?.target ?? "pods/\(pod.uid)/volumes/kubernetes.io~nfs/\(sourceName)"
    }

    /// A claim that the pod names twice is mounted once, for writing if either use needs that.
    package var isReadOnly: Bool {
        guard let claim else { return volume.isReadOnly }
        return volume.isReadOnly
            && CoreV1.Pod(pod).spec.volumes.allSatisfy {
                $0.persistentVolumeClaim.claimName != claim.name || $0.isReadOnly
            }
    }
}

extension CoreV1.Volume {
    /// Whether the volume's source asks for read-only use.
    package var isReadOnly: Bool {
        persistentVolumeClaim.readOnly || csi.readOnly == true || nfs.readOnly
    }
}
