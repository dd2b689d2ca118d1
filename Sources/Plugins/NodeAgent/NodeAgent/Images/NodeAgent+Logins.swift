import AgentCore
import Basics
import Kinds
import Objects
import PodRuntime
import Views

extension NodeAgent {
    /// The logins to try for an image: the pod's, and then the node's. What cannot be read gives
    /// the pod an event. Throws if the task is cancelled.
    func logins(for image: ImageReference, of pod: Object) async throws -> [RegistryLogin] {
        try await abandonable { await self.findLogins(for: image, of: pod) }
    }

    private func findLogins(for image: ImageReference, of pod: Object) async -> [RegistryLogin] {
        let own: [RegistryLogin] = await readPullSecrets(of: pod)
        let shared: [RegistryLogin] = await nodeLogins.matching(image, now: .now()) {
            events.record(PodEvent("FailedToRetrieveNodeLogin", $0, isWarning: true), pod: pod)
        }
        return RegistryLogin.matching(image, in: own) + shared
    }

    /// Gives the same events to a pod that needs no pull on this node, but would on another.
    func checkPullSecrets(of pod: Object) async {
        guard runtime.images != nil, !CoreV1.Pod(pod).spec.imagePullSecrets.isEmpty else { return }
        _ = try? await abandonable(after: .seconds(5)) { await self.readPullSecrets(of: pod) }
    }

    private func readPullSecrets(of pod: Object) async -> [RegistryLogin] {
        var own: [RegistryLogin] = []
        for reference in CoreV1.Pod(pod).spec.imagePullSecrets where !reference.name.isEmpty {
            // A Secret gets one event, however many of its entries are bad.
            var problem: String?
            do throws(RuntimeError) {
                let secret: Object = try await access(for: pod).require(
                    .secret, namespace: pod.namespace, name: reference.name)
                own +=
                    RegistryLogin.entries(of: secret) { text in
                        problem =
                            (problem.map { $0 + "; " } ?? "Secret \"\(reference.name)\": ") + text
                    } ?? []
            } catch {
                problem = error.message
            }
            guard let problem else { continue }
            events.record(
                PodEvent("FailedToRetrieveImagePullSecret", problem, isWarning: true), pod: pod)
        }
        return own
    }
}
