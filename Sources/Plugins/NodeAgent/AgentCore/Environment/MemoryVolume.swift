package import Documents
package import Objects
import Resources
import Views

/// The volumes that are a tmpfs, and their sizes.
package enum MemoryVolume {
    /// As with a kubelet, only a `configMap` volume has its API data on the disk.
    package static func isInMemory(_ volume: JSON) -> Bool {
        volume.path("emptyDir", "medium")?.stringValue == "Memory"
            || ["secret", "projected", "downwardAPI"].contains { volume[$0] != nil }
    }

    /// The smallest of its `sizeLimit`, the pod's memory limit and the node's allocatable memory.
    /// The process runtime enforces no memory limit, so there it is the `sizeLimit`, or 1 GiB.
    package static func bytes(
        sizeLimit: Int64?, of pod: Object, nodeBytes: Int64?, isolation: RuntimeIsolation
    ) -> UInt64 {
        var limits: [Int64?] = [sizeLimit]
        if isolation == .containers {
            limits += [CoreV1.Pod(pod).spec.totalLimit("memory"), nodeBytes]
        }
        return UInt64(max(4_096, limits.compactMap { $0 }.filter { $0 > 0 }.min() ?? 1 << 30))
    }
}
