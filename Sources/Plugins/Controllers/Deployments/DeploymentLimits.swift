import Basics
import Documents
import Objects

/// How far a rollout may go above and below the replicas asked for.
struct DeploymentLimits: Sendable, Hashable {
    var replicas: Int64
    var isRolling: Bool
    /// Both are 0 unless the strategy is RollingUpdate.
    var maxSurge: Int64
    var maxUnavailable: Int64

    init(_ deployment: Object) {
        let spec = deployment.spec
        replicas = spec["replicas"]?.intValue ?? 1
        isRolling = (spec.path("strategy", "type")?.stringValue ?? "RollingUpdate") != "Recreate"
        guard isRolling else {
            maxSurge = 0
            maxUnavailable = 0
            return
        }
        let rolling = spec.path("strategy", "rollingUpdate")
        maxSurge = Share.scaled(rolling?["maxSurge"] ?? "25%", of: replicas, roundingUp: true)
        maxUnavailable = Share.scaled(
            rolling?["maxUnavailable"] ?? "25%", of: replicas, roundingUp: false)
        // Both 0 would never move: rounding down must not stop what validation let through.
        if maxSurge == 0, maxUnavailable == 0 { maxUnavailable = 1 }
        maxUnavailable = min(maxUnavailable, replicas)
    }

    var minAvailable: Int64 { replicas - maxUnavailable }
    var maxTotal: Int64 { min(replicas.saturatingAdd(maxSurge), Int64(Int32.max)) }
}
