package import AgentCore
import Basics
import Documents
import Host
import Kinds
package import Objects
import PodRules
package import PodRuntime
import Views

/// Finds the directories of a pod's claims, and creates those of new, provisioned volumes.
package struct LocalStorage: Sendable {
    /// On the Node: where the provisioner places its volumes.
    package static let pathAnnotation: String = "martlet.io/local-storage-path"

    let access: ObjectAccess
    let host: RuntimeHost
    let nodeName: String
    /// Whether a volume's `nodeAffinity` must match `nodeLabels`.
    package var checksAffinity: Bool = false
    /// Nil if the Node could not be read.
    package var nodeLabels: [String: String]?

    package init(access: ObjectAccess, host: RuntimeHost, nodeName: String) {
        self.access = access
        self.host = host
        self.nodeName = nodeName
    }

    package var directory: String { host.directory + "/storage" }

    var folder: StorageFolder { StorageFolder(path: directory) }

    /// Follows the pod's claims and its inline CSI and NFS volumes. It mounts nothing.
    package func resolve(_ pod: Object, kubeletRoot: String) async throws(RuntimeError)
        -> ResolvedVolumes
    {
        var result = ResolvedVolumes()
        func mount(_ use: VolumeUse) -> ClaimedVolume {
            result.mounts.append(use)
            return ClaimedVolume(path: kubeletRoot + "/" + use.path, origin: .mounted)
        }
        for volume in CoreV1.Pod(pod).spec.volumes {
            if volume.csi.exists || volume.nfs.exists {
                let mounted: ClaimedVolume = mount(VolumeUse(volume, of: pod))
                result.claims[volume.name] = mounted
            }
            let isEphemeral: Bool = volume.ephemeral.exists
            guard isEphemeral || volume.persistentVolumeClaim.exists else { continue }
            let name: String =
                isEphemeral ? "\(pod.name)-\(volume.name)" : volume.persistentVolumeClaim.claimName
            let claim: Object = try await access.require(
                .persistentVolumeClaim, namespace: pod.namespace, name: name)
            guard !isEphemeral || claim.controllerOwner?.uid == pod.uid else {
                throw failure(claim, "was not created for this pod")
            }
            let located: ClaimedVolume = try await locate(claim, as: volume, for: pod, mount)
            result.claims[volume.name] = located
        }
        return result
    }

    private func failure(_ object: Object, _ problem: String) -> RuntimeError {
        RuntimeError("FailedMount", "\(object.kind.kind) \"\(object.name)\" \(problem)")
    }

    private func locate(
        _ claim: Object, as use: CoreV1.Volume, for pod: Object,
        _ mount: (VolumeUse) -> ClaimedVolume
    ) async throws(RuntimeError) -> ClaimedVolume {
        let name: String = CoreV1.PersistentVolumeClaim(claim).spec.volumeName
        guard !name.isEmpty else { throw failure(claim, "is not bound") }
        let volume: Object = try await access.require(.persistentVolume, namespace: "", name: name)
        let spec: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(volume).spec
        guard claim.hasUID(spec.claimRef.uid) else { throw failure(claim, "is not bound") }
        let isBlock: Bool = spec.volumeMode == "Block"
        for container in CoreV1.Pod(pod).spec.containersOfAllTypes {
            let wrong: [String] =
                isBlock ? container.volumeMounts.map(\.name) : container.volumeDevices.map(\.name)
            guard wrong.contains(use.name) else { continue }
            let (mode, list) = isBlock ? ("Block", "volumeMounts") : ("Filesystem", "volumeDevices")
            throw failure(volume, "has volumeMode \(mode), but is specified in \(list)")
        }
        let affinity = NodeAffinity(selector: spec.nodeAffinity.required.json)
        if checksAffinity, !affinity.matchesEverything, !spec.csi.exists,
            Self.provisionedNode(volume) == nil
        {
            guard let nodeLabels else {
                throw failure(volume, "has a nodeAffinity, and the node \(nodeName) cannot be read")
            }
            guard affinity.matches(name: nodeName, labels: nodeLabels) else {
                throw failure(volume, "has a nodeAffinity that does not match the node \(nodeName)")
            }
        }
        if spec.csi.exists || (spec.nfs.exists && !isBlock) {
            return mount(VolumeUse(use, of: pod, claim: claim, bound: volume))
        }
        guard !isBlock || spec.local.exists, spec.mountOptions.isEmpty else {
            throw failure(volume, "has volumeMode Block or mountOptions, which its source lacks")
        }
        if isBlock {
            return ClaimedVolume(path: spec.local.path, origin: .hostPath(type: "BlockDevice"))
        }
        if let node = Self.provisionedNode(volume), node != nodeName {
            throw failure(volume, "is on the node \(node)")
        }
        guard VolumeHold.holder(of: volume) == nil else {
            let isMove: Bool = volume.annotation("martlet.io/swap-hold") == nil
            throw failure(
                volume,
                isMove ? "is being moved" : "waits for all pods with an earlier volume to stop")
        }
        if spec.local.exists {
            do {
                let name: String = "the search for the directory of \(volume.name)"
                return try await host.fileWork.run(name, of: pod.uid) { _ in
                    try open(volume, for: pod)
                }
            } catch {
                throw error as? RuntimeError ?? RuntimeError("FailedMount", "\(error)")
            }
        }
        guard spec.hostPath.exists else {
            throw failure(volume, "needs one of the sources csi, nfs, local and hostPath")
        }
        return ClaimedVolume(
            path: spec.hostPath.path, origin: .hostPath(type: spec.hostPath.type ?? ""))
    }

    /// Blocking.
    private func open(_ volume: Object, for pod: Object) throws -> ClaimedVolume {
        let path: String = try findDirectory(of: volume)
        guard Self.provisionedNode(volume) != nil, try folder.directory(of: volume) != nil else {
            return ClaimedVolume(path: path, origin: folder.holds(path) ? .provisioned : .local)
        }
        guard try !isHeld(volume, from: pod) else {
            throw failure(volume, "waits for the pods of the claim's earlier volume to stop")
        }
        if !Files.isDirectory(path) {
            guard Self.isUnused(volume, before: pod) else {
                let claim: String = CoreV1.PersistentVolume(volume).spec.claimRef.name
                throw failure(
                    volume,
                    "has lost its directory \(path); put the data back with `martlet backup "
                        + "restore --claim \(pod.namespace)/\(claim)`, or create the "
                        + "directory to start with an empty volume. After a restore of the "
                        + "cluster, first see whether `martlet status` on the restored server "
                        + "names a copy that waits")
            }
            try Files.makeDirectories(directory)
            // It appears with its mode, also if the agent is killed here.
            let fresh: String = "\(directory)/.new-\(pod.uid)"
            try Files.makeDirectories(fresh)
            Files.setMode(fresh, 0o777)
            defer { Files.remove(fresh) }
            if !Files.isDirectory(path) { try Files.rename(fresh, to: path) }
            try Files.sync(directory: directory)
        }
        var claimed = ClaimedVolume(path: path, origin: .provisioned)
        claimed.wasHostPath = volume.annotation("martlet.io/former-source") == "hostPath"
        return claimed
    }

    /// Whether a pod that had the claim's earlier volume still has any claim on this node. It may
    /// share the others with its successor. Blocking.
    private func isHeld(_ volume: Object, from pod: Object) throws -> Bool {
        let earlier = volume.annotation("martlet.io/after-pods")?.split(separator: ",") ?? []
        return try earlier.contains { uid in
            let links: String = host.pod(String(uid)).volumes
            return try uid == pod.uid
                || Files.entriesIfPresent(links).contains {
                    Files.linkTarget("\(links)/\($0)") != nil
                }
        }
    }

    /// The real paths of the provisioned directories that this node's pods use. Blocking.
    func linkedDirectories() throws -> Set<String> {
        var found: Set<String> = []
        let adopted = Set(
            try Files.entriesIfPresent(directory).compactMap {
                Files.resolved("\(directory)/\($0)")
            })
        for uid in try Files.directories(in: host.directory + "/pods") {
            let links: String = host.pod(uid).volumes
            for name in try Files.entriesIfPresent(links) {
                guard let target: String = Files.linkTarget("\(links)/\(name)"),
                    Files.folder(of: target) == directory || adopted.contains(target)
                else { continue }
                found.insert(try Files.resolvedIfPresent(target) ?? target)
            }
        }
        return found
    }

    /// Where a volume's directory belongs. One that is staged or in the trash is moved there.
    /// Blocking.
    func findDirectory(of volume: Object) throws(FileError) -> String {
        let spec: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(volume).spec
        guard Self.provisionedNode(volume) != nil, let path = try folder.directory(of: volume)
        else {
            return spec.local.exists ? spec.local.path : spec.hostPath.path
        }
        if try !Files.isPresent(path), try !StagedVolumes(storage: directory).adopt(path),
            try !folder.trash.restore(path)
        {
            try folder.link(volume, at: path)
        }
        return path
    }

    /// Whether the volume is provisioned on this node, or could name the directory of one that is.
    func mayBeHere(_ volume: Object) -> Bool {
        if let node = Self.provisionedNode(volume) { return node == nodeName }
        let spec: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(volume).spec
        return [spec.local.path, spec.hostPath.path].contains { $0.pathParts.contains("storage") }
    }

    /// Whether no pod has had the volume yet, so that a missing directory means no loss.
    static func isUnused(_ volume: Object, before pod: Object) -> Bool {
        let status: CoreV1.PodStatus = CoreV1.Pod(pod).status
        let containers = status.containerStatuses + status.initContainerStatuses
        guard containers.allSatisfy(\.containerID.isEmpty) else { return false }
        if let use = volume.annotation("martlet.io/volume-use") { return use == "unused" }
        // An earlier release provisioned it, for a pod that existed then.
        return pod.creationTimestamp?.seconds ?? 0 <= volume.creationTimestamp?.seconds ?? 0
    }

    static func provisionedNode(_ volume: Object) -> String? {
        guard volume.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path" else {
            return nil
        }
        return volume.annotation("volume.kubernetes.io/selected-node")
    }
}
