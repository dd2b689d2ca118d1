import HTTP
import Supervisor

extension HTTPLimits {
    /// These limits, for a port that serves the Kubernetes API to anyone who connects.
    var forAPIPort: HTTPLimits {
        var limits: HTTPLimits = self
        limits.isGuarded = true
        limits.connectionsMax = DescriptorLimit.apiConnectionsMax
        limits.uploads = uploads ?? ClaimPool(limitBytes: MemoryLimit.uploadBytes)
        // Strangers must run out of memory before the port runs out of descriptors.
        let count: Int = min(
            MemoryLimit.connectionBytes / ConnectionPass.connectionBytes, limits.connectionsMax / 2)
        limits.expendableConnections = ClaimPool(limitBytes: count * ConnectionPass.connectionBytes)
        return limits
    }
}
