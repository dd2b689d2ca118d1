import AgentCore
import Basics
import Documents
import DriverClient
import Kinds
import Objects
import PodRuntime
import Views
import Volumes

/// The work on a pod's volumes that needs no driver.
extension NodeAgent {
    func resolveVolumes(_ pod: PodSnapshot, _ isObsolete: Watched<Bool>) async
        -> Result<ResolvedVolumes, RuntimeError>
    {
        var storage = LocalStorage(
            access: access(for: pod.object), host: runtime.host, nodeName: configuration.nodeName)
        // A pod that has run here keeps its volumes, whatever the labels are by now.
        if pod.lifecycle.records.allSatisfy(\.containerID.isEmpty) {
            var node: Object? = nodeState.value.object
            // The scheduler may have seen labels that the agent reads only with its next report.
            if CoreV1.Pod(pod.object).spec.volumes.contains(where: {
                $0.persistentVolumeClaim.exists || $0.ephemeral.exists
            }) {
                let current: Object? = try? await abandonable(after: .seconds(5), when: isObsolete)
                {
                    await self.readNode()
                }
                node = current ?? node
            }
            (storage.checksAffinity, storage.nodeLabels) = (true, node?.labels)
        }
        let (used, root): (Object, String) = (pod.withUsedVolumes, drivers.host.root)
        let names: [String] = CoreV1.Pod(used).spec.volumes.map(\.name)
        do {
            let resolved = try await abandonable(after: PodWork.readDeadline, when: isObsolete) {
                [storage] in
                // A local volume counts as used once its pod has started, with or without a
                // mount. Its directory has to exist by then, or it would pass for lost.
                for volume in CoreV1.Pod(pod.object).spec.volumes where !names.contains(volume.name)
                {
                    var part: Object = pod.object
                    part.spec["volumes"] = [volume.json]
                    _ = try? await storage.resolve(part, kubeletRoot: root)
                }
                let resolved: ResolvedVolumes = try await storage.resolve(used, kubeletRoot: root)
                try await self.requireNoCopyHold(on: used, claims: resolved.claims)
                return resolved
            }
            return .success(resolved)
        } catch {
            return .failure(RuntimeError(unlessInterrupted: "FailedMount", error))
        }
    }

    /// Without `claims`, it only updates the volumes that are made of API data.
    func layOutVolumes(
        _ pod: PodSnapshot, claims: [String: ClaimedVolume]?, images: [String: String],
        _ isObsolete: Watched<Bool>
    ) async {
        let object: Object = pod.withUsedVolumes
        let spec: CoreV1.PodSpec = CoreV1.Pod(object).spec
        do throws(RuntimeError) {
            if claims != nil {
                // A pod without claims has not been through `resolveVolumes`.
                if claims?.isEmpty == true {
                    try await waiting(unless: isObsolete) {
                        try await self.requireNoCopyHold(on: object, claims: [:])
                    }
                }
                await publishLogs(of: object)
                if let name: String = try await mountImages(of: object, ids: images) {
                    return report(object.uid, .imageMissing(volume: name))
                }
            }
            let sources: ConfigSources = try await waiting(unless: isObsolete) {
                var sources: ConfigSources = try await self.sources(object)
                sources.tokens = try await self.currentTokens(of: object)
                return sources
            }
            let (facts, directory) = (podFacts(object, pod.lifecycle), volumeDirectory(object.uid))
            // A claim may have to get the `fsGroup`, file by file, or wait while another pod does.
            let name: String? = claims == nil ? nil : "the setup of the pod's volumes"
            let isUnused: Bool = claims == nil ? false : await !hasSandbox(object.uid)
            try await guarded(object, as: name, unless: isObsolete) { isStopped in
                var directory: VolumeDirectory = directory
                (directory.isStopped, directory.isUnused) = (isStopped, isUnused)
                try directory.prepare(object, facts: facts, sources: sources, claims: claims)
            }
        } catch {
            let failure = RuntimeError(unlessInterrupted: "FailedMount", error)
            return report(object.uid, .volumesLaidOut(failure: failure))
        }
        if claims != nil {
            warnOfUnseenMounts(in: object)
            await publishVolumes(of: object)
        }
        report(object.uid, .volumesLaidOut(failure: nil))
        // The server may be away when an adopted container restarts, or a later one starts.
        guard claims != nil, !pod.lifecycle.podIP.isEmpty || !spec.initContainers.isEmpty else {
            return
        }
        for container in spec.initContainers + spec.containers {
            _ = try? await sources(object, for: container)
        }
    }

    private func hasSandbox(_ uid: String) async -> Bool {
        await runtime.listPodSandboxes().contains { $0.id == uid && $0.isReady }
    }

    private func currentTokens(of pod: Object) async throws(RuntimeError) -> [JSON: String] {
        if let saved: [JSON: String] = await lastKnown.tokens(of: pod.uid) { return saved }
        if tokens.holdsAny(for: pod.uid) {
            let key: Bytes = ResourceKind.serviceAccount.key(
                namespace: pod.namespace, name: ServiceAccountTokens.account(of: pod))
            let account: Object? = try? await abandonable(after: .seconds(2)) {
                try await self.access.get(key)
            }
            if let account { tokens.renew(for: pod.uid, unlessIssuedTo: account.uid) }
        }
        let current: [JSON: String] = try await tokens.current(for: pod, now: .now())
        lastKnown.save(tokens: current, of: pod.uid)
        return current
    }
}
