import AgentCore
import Host
import HostState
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
        let message: String
        if let level = namespace.flatMap(PodAdmission.enforcedLevel) {
            message = "\(problem), and the namespace enforces the Pod Security level \(level)"
        } else if pod.annotation(ConfinedPod.annotation) != nil,
            namespace.map(PodAdmission.isLabelledPrivileged) != true
        {
            message = "\(problem), and the cluster enforces a Pod Security level by default"
        } else {
            return
        }
        if !CoreV1.Pod(pod).spec.ephemeralContainers.contains(where: { $0.name == container }) {
            report(pod.uid, .failed(RuntimeError("UnsupportedField", message)))
        }
        throw RuntimeError("CreateContainerConfigError", message)
    }

    /// Throws while a pod of a copy that is cut off could reach the original. Call it before any
    /// volume is mounted. The Namespace is read only for a pod that a copy would hold.
    func requireNoCopyHold(on pod: Object, claims: [String: ClaimedVolume])
        async throws(RuntimeError)
    {
        let isFenced: Bool = configuration.awaitsPolicies()
        var shared: Set<String> = []
        for (name, claim) in claims {
            if case .provisioned = claim.origin { continue }
            shared.insert(name)
        }
        let folders: [CoreV1.Volume] = CoreV1.Pod(pod).spec.volumes.filter(\.hostPath.exists)
        var withSockets: Set<String> = Set(folders.map(\.name))
        guard !StaticPod.isStatic(pod),
            CopyHold.cause(for: pod, shared: shared, isFenced: isFenced, withSockets: withSockets)
                != nil
        else { return }
        let access: ObjectAccess = access(for: pod)
        let namespace: Object?
        do {
            namespace = try await access.get(
                ResourceKind.namespace.key(namespace: "", name: pod.namespace))
        } catch {
            throw RuntimeError("FailedMount", "cannot read the pod's namespace: \(error.message)")
        }
        guard let scope: String = namespace?.label(CopyHold.label) else { return }
        for use in CoreV1.Pod(pod).spec.volumes where shared.contains(use.name) {
            let own: String? = use.ephemeral.exists ? "\(pod.name)-\(use.name)" : nil
            guard let name: String = use.persistentVolumeClaim.claimName.ifPresent ?? own else {
                continue
            }
            let claim: Object = try await access.require(
                .persistentVolumeClaim, namespace: pod.namespace, name: name)
            let volume: Object = try await access.require(
                .persistentVolume, namespace: "",
                name: CoreV1.PersistentVolumeClaim(claim).spec.volumeName)
            if !CopyHold.isShared(volume, scope: scope) { shared.remove(use.name) }
        }
        for folder in folders where await !Self.mayContainSocket(folder.hostPath.path) {
            withSockets.remove(folder.name)
        }
        let cause: String? = CopyHold.cause(
            for: pod, shared: shared, isFenced: isFenced, withSockets: withSockets)
        guard let cause else { return }
        throw RuntimeError(
            "FailedMount",
            "This pod of a restored copy is held, because \(cause). To let the namespace's pods "
                + "reach the original, run `kubectl label namespace \(pod.namespace) "
                + "\(CopyHold.label)-`")
    }

    /// A named pipe counts too. True also if the search fails, or takes too long.
    private static func mayContainSocket(_ path: String) async -> Bool {
        let found: String? = try? await onThread {
            guard let real: String = try Files.resolvedIfPresent(path) else { return "" }
            return try HostProgram.output(
                "find", [real, "-type", "s,p", "-print", "-quit"], within: .seconds(60))
        }
        return found != ""
    }
}
