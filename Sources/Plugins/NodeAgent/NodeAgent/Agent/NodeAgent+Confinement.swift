import AgentCore
import Kinds
import Objects
import PodRules
import PodRuntime
import Store
import Views

extension NodeAgent {
    /// Throws if the pod's namespace enforces Pod Security, and the container would run without
    /// the confinement for which it was admitted. That fails the pod, unless the container is
    /// ephemeral. If the Namespace cannot be read, the container waits.
    func requireConfinement(of container: String, in pod: Object) async throws(RuntimeError) {
        let isolation: RuntimeIsolation = runtime.host.isolation
        let fields: [String] = PodAdmission.missingConfinement(
            pod, container: container, isolation: isolation)
        guard !fields.isEmpty || isolation == .unprivileged, !StaticPod.isStatic(pod) else {
            return
        }
        let problem: String =
            fields.isEmpty
            ? "without root the process runtime shows a pod the host's files, processes and network"
            : "\(fields.joined(separator: ", ")): not enforced by the process runtime"
        let namespace: Object?
        do {
            namespace = try await access(for: pod).get(
                ResourceKind.namespace.key(namespace: "", name: pod.namespace))
        } catch {
            throw RuntimeError(
                "CreateContainerConfigError",
                "\(problem); cannot read the namespace's Pod Security level: \(error.message)")
        }
        guard let level = namespace.flatMap(PodAdmission.enforcedLevel) else { return }
        let message = "\(problem), and the namespace enforces the Pod Security level \(level)"
        if !CoreV1.Pod(pod).spec.ephemeralContainers.contains(where: { $0.name == container }) {
            report(pod.uid, .failed(RuntimeError("UnsupportedField", message)))
        }
        throw RuntimeError("CreateContainerConfigError", message)
    }
}
