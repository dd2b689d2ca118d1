import AgentCore
import Basics
import CRIClient
import PodRuntime

extension CRIRuntime {
    /// Stops a new sandbox to which a CNI plugin gave an address that Martlet cannot serve, and
    /// throws. The plugin may choose a better one at the next attempt.
    func stopIfUnserved(_ sandbox: PodSandbox, nameservers: [String]) async throws(RuntimeError) {
        guard let clusterRange, let own = clusterRange.address(at: 1),
            let address = IPAddress(sandbox.ip)
        else { return }
        let problem: String
        if address == own {
            problem = "is reserved for cluster DNS and the API relay"
        } else if !expectsOwnRange, !clusterRange.contains(address),
            nameservers.contains(own.description)
        {
            problem = "gets no cluster DNS, because it is outside --cluster-cidr \(clusterRange)"
        } else {
            return
        }
        state.update { $0.sandboxes[sandbox.id]?.pod.isReady = false }
        if let id = state.value.sandboxes[sandbox.id]?.runtimeID {
            // After a failure, the next attempt finds this sandbox and ends up here again.
            try? await client.stopSandbox(id)
        }
        throw RuntimeError(
            "CreatePodSandboxError", "the address \(address) from the CNI plugin \(problem)")
    }
}
