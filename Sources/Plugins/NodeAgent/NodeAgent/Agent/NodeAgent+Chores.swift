import AgentCore
import Host
import Objects
import PodRuntime
import Resources
import Views

extension NodeAgent {
    /// Returns the chore's answer, if it has one. `isCancelled` ends a lookup or a pull.
    func perform(_ chore: Chore, isCancelled: Watched<Bool>) async -> NodeReport? {
        switch chore {
        case .findImage(let ticket, let name, let pod):
            return await interruptible {
                .imageFound(ticket: ticket, await self.findImage(name, for: pod))
            } by: {
                await isCancelled.wait { $0 }
            }
        case .pullImage(let ticket, let name, let pod):
            return await interruptible {
                .pulled(ticket: ticket, await self.pullImage(name, for: pod))
            } by: {
                await self.samplePull(ticket, until: isCancelled)
            }
        case .rotateMirrors(let image, let begun):
            runtime.images?.rotateMirrors(of: image, pullBegun: begun)
            return nil
        case .takeInventory(let names): return .inventory(await takeInventory(names))
        case .removeContainers(let dead):
            for container in dead { await runtime.removeContainer(container.id) }
            return .containersRemoved
        case .removeImage(let id): return .imageRemoved(failure: await removeImage(id))
        case .measurePods(let pods, let withDisks):
            let usage: NodeUsage? = await logging {
                // No running pod is evicted for what an ended container holds.
                if withDisks, try await disks.read().node.hasFullDisk {
                    _ = await runtime.emptyEndedLayers()
                }
                let usages: [PodUsage] = try await measure(pods, withDisks: withDisks)
                var node: NodeUsage = try await disks.read().node
                node.pods = usages
                return node
            }
            return .podsMeasured(usage)
        case .freeScratch(let ending):
            let ended: Set<String> = await runtime.emptyEndedLayers()
            for pod in ending {
                let containers: [RuntimeContainer] = await runtime.listContainers(sandbox: pod.uid)
                guard containers.allSatisfy({ $0.hasEnded || ended.contains($0.id) }) else {
                    continue
                }
                _ = await logging { try await emptyScratchVolumes(of: pod) }
            }
            return .scratchFreed
        case .measureStorage(let pods):
            return .storageMeasured(
                await logging { try await measure(pods, withDisks: true) } ?? [])
        case .sampleToken(let pod):
            await tokens.sample(for: pod)
            return nil
        }
    }

    private func emptyScratchVolumes(of pod: Object) async throws {
        let root: String = runtime.host.pod(pod.uid).volumes
        try await runtime.host.blocking {
            for volume in CoreV1.Pod(pod).spec.volumes where volume.emptyDir.exists {
                let folder: String = "\(root)/\(volume.name)"
                for name in try Files.entriesIfPresent(folder) { Files.remove("\(folder)/\(name)") }
            }
        }
    }
}
