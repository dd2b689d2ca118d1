import Documents
import Kinds
package import Objects
import Resources

extension OfflineStart {
    /// Why a saved pod that is not running may not start without a server; nil if it may. The
    /// cluster may have fenced this node and started the pod's twin elsewhere.
    func objection(to pod: Object, volumes: ResolvedVolumes) -> String? {
        if self == .all || ClusterMutant.isOn(.fencedNodeStartsPods) { return nil }
        guard self == .safe else { return "the node has --offline-start none" }
        if let use: VolumeUse = volumes.mounts.first {
            return "its volume \(use.name) may be in use on another node"
        }
        if pod.claimsDevices {
            return "its claimed devices may be in use on another node"
        }
        if Self.runsToCompletion(pod) {
            return "it runs to completion, and may have done so on another node"
        }
        // A volume on this node's disk keeps the ordinal here.
        let isPinned: Bool = volumes.claims.values.contains { claim in
            switch claim.origin {
            case .provisioned, .local: true
            case .hostPath, .mounted: false
            }
        }
        guard pod.controllerOwner?.kind == "StatefulSet", !isPinned else { return nil }
        return "its ordinal may run on another node"
    }

    /// Whether the pod may soon be over, and would not start from its saved copy after a reboot.
    package func excusesSaving(_ pod: Object) -> Bool { self != .all && Self.runsToCompletion(pod) }

    private static func runsToCompletion(_ pod: Object) -> Bool {
        let description = PodDescription(pod)
        return description.containers.contains { description.restartPolicy(of: $0) != .always }
    }
}
