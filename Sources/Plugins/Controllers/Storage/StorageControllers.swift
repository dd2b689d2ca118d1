public import Reconciling

public enum StorageControllers {
    /// With `localStorage`, the default class exists and its claims are provisioned on nodes.
    public static func reconcilers(localStorage: Bool) -> [any Reconciler] {
        let always: [any Reconciler] = [
            ClaimBinder(provisionsLocally: localStorage), VolumeLifecycle(), ClaimProtection(),
            AttributesClassProtection(), EphemeralVolumes(), VolumeAttacher(), AttachedVolumes(),
            SwapHolds(),
        ]
        return localStorage ? always + [LocalProvisioner()] : always
    }
}
