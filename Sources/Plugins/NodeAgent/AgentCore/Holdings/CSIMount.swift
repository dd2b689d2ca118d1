package import Kinds
package import Objects
package import Views

/// A pod's CSI volume: its identity, and its paths, which are a kubelet's.
package struct CSIMount: Sendable {
    package let use: VolumeUse
    package let identity: CSIVolume
    /// For an inline volume, what a PersistentVolume would have.
    package let source: CoreV1.CSIPersistentVolumeSource

    /// Nil for a volume of another type.
    package init?(_ use: VolumeUse) {
        var source: CoreV1.CSIPersistentVolumeSource = use.spec.csi
        if use.volume.csi.exists {
            source = CoreV1.CSIPersistentVolumeSource(use.volume.csi.json)
            source.volumeHandle = "csi-" + CSIVolume.digest(use.pod.uid + use.volume.name)
            if source.nodePublishSecretRef.exists {
                source.nodePublishSecretRef.namespace = use.pod.namespace
            }
        }
        guard source.exists else { return nil }
        (self.use, self.source) = (use, source)
        identity = CSIVolume(driver: source.driver, handle: source.volumeHandle)
    }

    package var pod: Object { use.pod }
    package var isInline: Bool { use.claim == nil }
    package var isBlock: Bool { use.spec.volumeMode == "Block" }
    package var isReadOnly: Bool { use.isReadOnly || source.readOnly }
    package var mode: String { isInline ? "Ephemeral" : "Persistent" }

    /// Below the kubelet root.
    package var target: String {
        isBlock
            ? "plugins/kubernetes.io/csi/volumeDevices/publish/\(use.sourceName)/\(pod.uid)"
            : "pods/\(pod.uid)/volumes/kubernetes.io~csi/\(use.sourceName)/mount"
    }

    /// Below the kubelet root.
    package var staging: String {
        let digest: String = CSIVolume.digest(identity.handle)
        return isBlock
            ? "plugins/kubernetes.io/csi/volumeDevices/staging/\(use.sourceName)"
            : "plugins/kubernetes.io/csi/\(identity.driver)/\(digest)/globalmount"
    }
}
