package import Objects
import Views

extension Object {
    /// The node of a pod, VolumeAttachment or ResourceSlice; nil if it names none.
    package var boundNode: String? {
        switch kind {
        case .pod: CoreV1.Pod(self).spec.nodeName.ifPresent
        case .volumeAttachment: StorageV1.VolumeAttachment(self).spec.nodeName.ifPresent
        case .resourceSlice: ResourceV1.ResourceSlice(self).spec.nodeName?.ifPresent
        default: nil
        }
    }

    /// Whether a pod has ResourceClaims: its own, or the one for its extended resources.
    package var claimsDevices: Bool {
        let pod = CoreV1.Pod(self)
        return !pod.spec.resourceClaims.isEmpty || pod.status.extendedResourceClaimStatus.exists
    }
}
