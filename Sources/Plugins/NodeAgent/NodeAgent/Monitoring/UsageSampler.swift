import AgentCore
import Basics
import CSI
import Host
import Objects
import PodRuntime
import Resources
import Views
import Volumes

/// Measures the node and its pods when asked.
final class UsageSampler: Sendable {
    private let runtime: any ContainerRuntime
    private let nodeName: String
    private let external: ExternalVolumes
    private let history: Locked<CPUHistory> = Locked(CPUHistory())
    /// Walking large volumes is slow, so it gets only one of the runtime's threads.
    private let isWalking: Watched<Bool> = Watched(false)

    init(runtime: any ContainerRuntime, nodeName: String, external: ExternalVolumes) {
        self.external = external
        self.runtime = runtime
        self.nodeName = nodeName
    }

    /// What is left of the node's memory, disks and process ids.
    func supplies() async throws -> NodeUsage {
        try await runtime.host.blocking { [runtime, nodeName] in
            var usage = NodeUsage(name: nodeName, time: .now())
            usage.readSupplies()
            usage.fileSystem = FileSystemUsage(at: runtime.host.directory)
            usage.imageFileSystem = FileSystemUsage(at: runtime.imageDirectory)
            return usage
        }
    }

    /// A sample with CPU rates. After a long pause, that takes two readings.
    func rated(_ pods: [Object]) async throws -> NodeUsage {
        while true {
            let usage: NodeUsage = try await sample(pods)
            if let rated = history.withLock({ $0.rated(usage, now: .now()) }) { return rated }
            try await Task.sleep(for: .milliseconds(CPUHistory.windowMillisecondsMin))
        }
    }

    /// The counters of the node, and of the pods that run. A pod whose containers are down, perhaps
    /// because it has filled the disk, still has its volumes: `includesIdle` keeps it.
    func sample(_ pods: [Object], includesIdle: Bool = false) async throws -> NodeUsage {
        var processes: [String: [(RuntimeContainer, ContainerProcess)]] = [:]
        for pod in pods {
            for container in await runtime.listContainers(sandbox: pod.uid)
            where container.state == .running {
                guard let process = await runtime.process(of: container) else { continue }
                processes[pod.uid, default: []].append((container, process))
            }
        }
        let node: NodeUsage = try await supplies()
        let isolation: RuntimeHost.Isolation = runtime.host.isolation
        return try await runtime.host.blocking { [processes] in
            var node: NodeUsage = node
            let table: ProcessTable? =
                processes.values.joined().allSatisfy { $0.1.cgroup != nil } ? nil : ProcessTable()
            node.readCounters()
            for pod in pods {
                var usage = PodUsage(pod)
                for (container, process) in processes[pod.uid] ?? [] {
                    guard
                        let compute = process.cgroup?.usage()
                            ?? table?.usage(ofContainer: process.id)
                    else { continue }
                    var entry = ContainerUsage(
                        id: container.id, name: container.name, image: container.image,
                        startedAt: WallTime(rfc3339: container.startedAt) ?? node.time)
                    entry.compute = compute
                    entry.diskTraffic = process.cgroup?.diskTraffic() ?? []
                    usage.containers.append(entry)
                    if usage.interfaces.isEmpty, isolation != .unprivileged {
                        usage.interfaces = InterfaceUsage.all(process: process.id)
                    }
                }
                if includesIdle || !usage.containers.isEmpty { node.pods.append(usage) }
            }
            return node
        }
    }

    /// Adds the sizes of writable layers, logs and volumes.
    func withDisks(_ node: NodeUsage) async throws -> NodeUsage {
        while isWalking.update({ exchange(&$0, with: true) }) {
            await isWalking.wait { !$0 }
            try Task.checkCancellation()
        }
        defer { isWalking.update { $0 = false } }
        var result: NodeUsage = node
        let layers = await runtime.writableLayers(sandboxes: node.pods.map(\.pod.uid))
        for (index, usage) in node.pods.enumerated() {
            let directory: PodDirectory = runtime.host.pod(usage.pod.uid)
            result.pods[index] = try await runtime.host.blocking {
                var usage: PodUsage = usage
                for (position, container) in usage.containers.enumerated() {
                    usage.containers[position].writableLayer = layers[container.id] ?? DiskUsage()
                    usage.containers[position].logs = VolumeTree.diskUsage(
                        directory.path + "/logs/" + container.name)
                }
                usage.volumes = self.volumes(of: usage.pod, in: directory)
                return usage
            }
        }
        return result
    }

    private func volumes(of pod: Object, in directory: PodDirectory) -> [VolumeUsage] {
        var result: [VolumeUsage] = []
        for volume in CoreV1.Pod(pod).spec.volumes
        where !volume.hostPath.exists && !volume.image.exists {
            let path: String = directory.volumes + "/" + volume.name
            var usage = VolumeUsage(name: volume.name, used: VolumeTree.diskUsage(path))
            let target: String = Files.linkTarget(path) ?? ""
            let isExternal: Bool = external.owns(target, of: pod.uid)
            guard let measured = isExternal ? external.usage(at: target) : FileSystemUsage(at: path)
            else { continue }
            usage.fileSystem = measured
            usage.claim = volume.persistentVolumeClaim.ifPresent?.claimName
            if volume.ephemeral.exists { usage.claim = "\(pod.name)-\(volume.name)" }
            // A claim can be too large to walk, and only its file system limits it.
            if usage.claim != nil || isExternal { usage.used = usage.fileSystem.used }
            usage.isEphemeral =
                usage.claim == nil && !isExternal && !MemoryVolume.isInMemory(volume.json)
            result.append(usage)
        }
        return result
    }
}
