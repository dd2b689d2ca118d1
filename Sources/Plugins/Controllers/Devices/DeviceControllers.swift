public import Reconciling

public enum DeviceControllers {
    /// The controllers of dynamic resource allocation.
    public static var reconcilers: [any Reconciler] {
        [PodClaimController(), DeviceClaimController(), DeviceTaintEviction()]
    }
}
