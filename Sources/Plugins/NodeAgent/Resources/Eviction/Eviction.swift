import Basics
import Documents
public import Objects
import PodRules
import Views

/// Chooses the pods that a node evicts. Pure.
public enum Eviction {
    /// A pod's own limits on its storage, by the kubelet's names for their eviction signals.
    public enum StorageLimit: String, Sendable, CaseIterable {
        case emptyDir = "emptydirfs.limit"
        case container = "ephemeralcontainerfs.limit"
        case pod = "ephemeralpodfs.limit"
    }

    /// The names of all causes of an eviction.
    public static let signals: [String] =
        PressureSignal.allCases.map(\.rawValue) + StorageLimit.allCases.map(\.rawValue)

    private static let storage: String = "ephemeral-storage"

    /// Static pods and those of the system priority classes are never evicted.
    public static func isCritical(_ pod: Object) -> Bool {
        StaticPod.isStatic(pod) || CoreV1.Pod(pod).spec.priority ?? 0 >= 2_000_000_000
    }

    /// Pods that use more than they request go first, then lower priorities, then larger excesses.
    public static func victim(for signal: PressureSignal, among pods: [PodUsage]) -> Object? {
        func rank(_ usage: PodUsage) -> (Int, Int64, Int64) {
            let spec: CoreV1.PodSpec = CoreV1.Pod(usage.pod).spec
            let used: Int64 =
                switch signal {
                case .memory: usage.compute.workingSetBytes
                case .nodeBytes, .imageBytes: usage.ephemeralStorage.bytes
                case .nodeInodes, .imageInodes: usage.ephemeralStorage.inodes
                case .processIDs: usage.compute.threads
                }
            let spare: Int64 = (spec.totalRequests[signal.resource] ?? 0).saturatingSubtract(used)
            return (spare < 0 ? 0 : 1, spec.priority ?? 0, spare)
        }
        return pods.filter { !isCritical($0.pod) }.min { rank($0) < rank($1) }?.pod
    }

    public static func hasStorageLimit(_ pod: Object) -> Bool {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let isLimited: Bool =
            spec.volumes.contains { $0.emptyDir.sizeLimit != nil }
            || spec.allContainers.contains { $0.resources.limits[storage] != nil }
        return isLimited && !isCritical(pod)
    }

    /// Describes the storage limit that the pod exceeds, if it does.
    public static func storageExcess(_ usage: PodUsage) -> (limit: StorageLimit, message: String)? {
        let spec: CoreV1.PodSpec = CoreV1.Pod(usage.pod).spec
        for volume in spec.volumes {
            guard let limit = Quantity(volume.emptyDir.sizeLimit), limit.value > 0,
                let found = usage.volumes.first(where: { $0.name == volume.name }),
                found.used.bytes > limit.value
            else { continue }
            return (.emptyDir, "The emptyDir \"\(volume.name)\" exceeds its sizeLimit of \(limit)")
        }
        for container in spec.allContainers {
            guard let limit = Quantity(container.resources.limits[storage]), limit.value > 0,
                let found = usage.containers.first(where: { $0.name == container.name }),
                (found.writableLayer + found.logs).bytes > limit.value
            else { continue }
            return (
                .container,
                "The container \(container.name) exceeds its \(storage) limit of \(limit)"
            )
        }
        let total: Int64 = PodResources(spec).ofContainers(.limits)[storage]?.value ?? 0
        guard total > 0, usage.ephemeralStorage.bytes > total else { return nil }
        let limit: String = quantityText(total, of: storage)
        return (.pod, "The pod exceeds its total \(storage) limit of \(limit)")
    }
}
