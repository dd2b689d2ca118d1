import AgentCore
import Basics
import Kinds
import Objects
import PodRuntime
import Views

extension NodeAgent {
    /// Makes a container's image present as its pull policy says. Nil on the process runtime.
    /// Setting `isObsolete` abandons the pull.
    func ensureImage(
        _ container: CoreV1.Container, of pod: Object, isObsolete: Watched<Bool>
    ) async throws(RuntimeError) -> RuntimeImage? {
        guard let images = runtime.images else { return nil }
        let result: Result<RuntimeImage, RuntimeError>? = await interruptible {
            () async -> Result<RuntimeImage, RuntimeError> in
            do {
                return .success(try await self.ensureImage(container, pod, images))
            } catch {
                return .failure(
                    error as? RuntimeError ?? RuntimeError("ImageInspectError", "\(error)"))
            }
        } by: {
            await isObsolete.wait { $0 }
        }
        guard let result else { throw RuntimeError(RuntimeError.interrupted, "") }
        return try result.get()
    }

    private func ensureImage(
        _ container: CoreV1.Container, _ pod: Object, _ images: ImageStore
    ) async throws -> RuntimeImage {
        let name: String = container.image
        func note(_ reason: String, _ message: String) {
            events.record(PodEvent(reason, message, container: container.name), pod: pod)
        }
        guard let reference = ImageReference(name) else {
            throw RuntimeError("InvalidImageName", "\"\(name)\" is not a valid image name")
        }
        if container.imagePullPolicy != "Always", let image = try await images.find(name) {
            note("Pulled", "Container image \"\(name)\" already present on machine")
            await noteUse(of: image, wasPulled: false)
            return image
        }
        guard container.imagePullPolicy != "Never" else {
            throw RuntimeError(
                "ErrImageNeverPull",
                "image \"\(name)\" is not on the node, and imagePullPolicy is Never")
        }
        let matching: [RegistryLogin] = RegistryLogin.matching(reference, in: await logins(pod))
        let candidates: [RegistryLogin?] = matching.isEmpty ? [nil] : matching
        note("Pulling", "Pulling image \"\(name)\"")
        let began = MonotonicTime.now()
        var failure: String?
        let guarded = PullGuard(runtime: runtime, log: configuration.log)
        for login in candidates {
            do {
                let image: RuntimeImage = try await guarded.run {
                    try await images.pull(name, login: login)
                }
                let elapsed: UInt64 = MonotonicTime.now().milliseconds(since: began)
                note("Pulled", "Successfully pulled image \"\(name)\" in \(elapsed)ms")
                await noteUse(of: image, wasPulled: true)
                return image
            } catch {
                failure = failure ?? "\(error)"
            }
        }
        throw RuntimeError("ErrImagePull", "Failed to pull image \"\(name)\": \(failure ?? "")")
    }

    private func logins(_ pod: Object) async -> [RegistryLogin] {
        var logins: [RegistryLogin] = []
        for reference in CoreV1.Pod(pod).spec.imagePullSecrets where !reference.name.isEmpty {
            let problem: String
            do throws(RuntimeError) {
                let secret: Object = try await access(for: pod).require(
                    .secret, namespace: pod.namespace, name: reference.name)
                if let entries = RegistryLogin.entries(of: secret) {
                    logins += entries
                    continue
                }
                problem = "Secret \"\(reference.name)\" has no valid .dockerconfigjson"
            } catch {
                problem = error.message
            }
            events.record(
                PodEvent("FailedToRetrieveImagePullSecret", problem, isWarning: true), pod: pod)
        }
        return logins
    }
}
