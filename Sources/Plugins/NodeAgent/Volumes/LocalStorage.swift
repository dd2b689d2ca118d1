package import AgentCore
import Basics
import Documents
import Host
import Kinds
package import Logging
package import Objects
package import PodRuntime
import Reconciling
import Views

/// The directory behind a PersistentVolumeClaim.
package struct ClaimedVolume: Sendable {
    enum Origin: Sendable {
        case provisioned
        case local
        case hostPath(type: String)
    }

    package var path: String
    var origin: Origin
}

/// Finds the directories of a pod's claims, and deletes those of released, provisioned volumes.
package struct LocalStorage: Sendable {
    /// On the Node: where the provisioner places its volumes.
    package static let pathAnnotation: String = "martlet.io/local-storage-path"

    let access: ObjectAccess
    let host: RuntimeHost
    let nodeName: String

    package init(access: ObjectAccess, host: RuntimeHost, nodeName: String) {
        self.access = access
        self.host = host
        self.nodeName = nodeName
    }

    package var directory: String { host.directory + "/storage" }

    /// By the volume's name in the pod.
    package func claims(of pod: Object) async throws(RuntimeError) -> [String: ClaimedVolume] {
        var result: [String: ClaimedVolume] = [:]
        for volume in CoreV1.Pod(pod).spec.volumes {
            let isEphemeral: Bool = volume.ephemeral.exists
            guard isEphemeral || volume.persistentVolumeClaim.exists else { continue }
            let name: String =
                isEphemeral ? "\(pod.name)-\(volume.name)" : volume.persistentVolumeClaim.claimName
            let claim: Object = try await access.require(
                .persistentVolumeClaim, namespace: pod.namespace, name: name)
            guard !isEphemeral || claim.controllerOwner?.uid == pod.uid else {
                throw failure(claim, "was not created for this pod")
            }
            result[volume.name] = try await locate(claim)
        }
        return result
    }

    private func failure(_ object: Object, _ problem: String) -> RuntimeError {
        RuntimeError("FailedMount", "\(object.kind.kind) \"\(object.name)\" \(problem)")
    }

    private func locate(_ claim: Object) async throws(RuntimeError) -> ClaimedVolume {
        let name: String = CoreV1.PersistentVolumeClaim(claim).spec.volumeName
        guard !name.isEmpty else { throw failure(claim, "is not bound") }
        let volume: Object = try await access.require(.persistentVolume, namespace: "", name: name)
        let spec: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(volume).spec
        guard spec.claimRef.uid == claim.uid else { throw failure(claim, "is not bound") }
        guard spec.volumeMode != "Block", spec.mountOptions.isEmpty else {
            throw failure(volume, "has volumeMode Block or mountOptions, which are not supported")
        }
        if let node = Self.provisionedNode(volume) {
            guard node == nodeName else { throw failure(volume, "is on the node \(node)") }
            // Not the stored path: the data directory may have moved.
            return ClaimedVolume(path: directory + "/" + name, origin: .provisioned)
        }
        if spec.local.exists { return ClaimedVolume(path: spec.local.path, origin: .local) }
        guard spec.hostPath.exists else {
            throw failure(volume, "is neither hostPath nor local; no other source is supported")
        }
        return ClaimedVolume(
            path: spec.hostPath.path, origin: .hostPath(type: spec.hostPath.type ?? ""))
    }

    private static func provisionedNode(_ volume: Object) -> String? {
        guard volume.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path",
            !volume.name.isEmpty, !volume.name.hasPrefix("."), !volume.name.contains("/")
        else { return nil }
        return volume.annotation("volume.kubernetes.io/selected-node")
    }

    /// Runs until the task is cancelled.
    package func reclaim(log: Logger) async {
        let follower = ViewFollower(store: access.store, kinds: [.persistentVolume], log: log)
        await follower.run { _, changes in
            for volume in changes.compactMap(\.new) where isReclaimable(volume) {
                while !Task.isCancelled, let problem = await delete(volume.key) {
                    log.warning("cannot delete the volume \(volume.name): \(problem)")
                    try? await Task.sleep(for: .seconds(5))
                }
            }
        }
    }

    private func isReclaimable(_ object: Object) -> Bool {
        let volume = CoreV1.PersistentVolume(object)
        return Self.provisionedNode(object) == nodeName && volume.status.phase == "Released"
            && volume.spec.persistentVolumeReclaimPolicy == "Delete" && volume.spec.claimRef.exists
    }

    /// Returns a failure that is worth another try.
    private func delete(_ key: Bytes) async -> String? {
        do {
            // The view may be behind a change of the reclaim policy.
            guard let volume = try await access.get(key), isReclaimable(volume) else { return nil }
            let path: String = directory + "/" + volume.name
            try await host.blocking { Files.remove(path) }
            if Files.exists(path) { return "\(path) cannot be removed" }
            if case .failed(let error) = await access.delete(volume) { throw error }
            return nil
        } catch {
            return "\(error)"
        }
    }
}
