import AgentCore
import Basics
import Host
import Objects
import PodRules
import PodRuntime
import Resources
import Views
import Volumes

extension NodeAgent {
    /// Calls `step` once in each housekeeping interval, until the task is cancelled.
    func periodically(_ step: () async throws -> Void) async {
        let pause: UInt64 = configuration.settings.housekeepingMilliseconds
        while (try? await Task.sleep(for: .milliseconds(pause))) != nil {
            do {
                try await step()
            } catch {
                if !Task.isCancelled { configuration.log.warning("housekeeping: \(error)") }
            }
        }
    }

    var activePods: [Object] {
        let released: Set<String> = releasedPods.value
        return currentPods.filter { !released.contains($0.uid) }
    }

    func enforceStorageLimits() async throws {
        let limited: [Object] = activePods.filter(Eviction.hasStorageLimit)
        guard !limited.isEmpty, runtime.host.isolation == .containers else { return }
        for usage in try await sampler.withDisks(sampler.sample(limited, includesIdle: true)).pods {
            guard let message = Eviction.storageExcess(usage) else { continue }
            report(usage.pod.uid, .evicted(message: message, isUrgent: true, isForPressure: false))
        }
    }

    func reclaimVolumes() async {
        await reclaimer.run { [events] volume, message in
            events.record(PodEvent("VolumeFailedDelete", message, isWarning: true), pod: volume)
        }
    }

    /// Keeps the pressure conditions. A shortage costs garbage first, then one pod at a time.
    func relievePressure() async {
        var monitor = PressureMonitor(configuration.settings)
        var disks = DiskWatcher(configuration, runtime, sampler)
        var wereVolumesShort: Bool = false
        await disks.saveThresholds()
        await periodically {
            await disks.saveThresholds()
            var reading: DiskWatcher.Reading = try await disks.read()
            // A shortage that the trash can end sets no condition.
            if reading.isVolumeDiskShort, await reclaimer.emptyTrash() {
                reading = try await disks.read()
            }
            // An eviction frees nothing on a disk that has only volumes.
            let areVolumesShort: Bool = reading.isVolumeDiskShort && !reading.holdsVolumes
            if areVolumesShort, !wereVolumesShort {
                events.warnAboutNode(
                    "FreeDiskSpaceFailed", "The disk of \(storage.directory) is nearly full")
            }
            wereVolumesShort = areVolumesShort
            let node: NodeUsage = reading.node
            let shortage: Shortage? = monitor.observe(node, now: .now())
            let conditions: Set<String> = monitor.conditions
            for condition in conditions.subtracting(nodeState.value.pressures) {
                events.warnAboutNode("EvictionThresholdMet", "The node has \(condition)")
            }
            nodeState.update { $0.pressures = conditions }
            let lacksDisk: Bool = shortage?.signal.isDisk ?? false
            if lacksDisk { await removeDeadContainers() }
            let imagesHelp: Bool =
                lacksDisk && (reading.holdsImages || shortage?.signal.isOfImages == true)
            let hasCollected: Bool = await collectImages(
                disk: node.imageFileSystem.bytes, isUnderPressure: imagesHelp)
            // The runtime frees an image's space a little later.
            guard let shortage, !(imagesHelp && hasCollected) else { return }
            var usage: NodeUsage = try await sampler.sample(activePods, includesIdle: lacksDisk)
            if lacksDisk { usage = try await sampler.withDisks(usage) }
            // A pod may have ended meanwhile.
            let latest: NodeUsage = try await disks.read().node
            guard monitor.observe(latest, now: .now())?.signal == shortage.signal,
                let uid = Eviction.victim(for: shortage.signal, among: usage.pods)?.uid
            else { return }
            report(
                uid,
                .evicted(message: shortage.message, isUrgent: shortage.isHard, isForPressure: true))
            await releasedPods.wait(milliseconds: 30_000) { $0.contains(uid) }
        }
    }

    /// Removes the containers of finished pods, and all but the last attempt of the others.
    private func removeDeadContainers() async {
        for pod in currentPods {
            // A static pod's result is recorded nowhere else.
            let isOver: Bool =
                PodLifecycle.isFinal(CoreV1.Pod(pod).status.phase) && !StaticPod.isStatic(pod)
            let all: [RuntimeContainer] = await runtime.listContainers(sandbox: pod.uid)
            for container in all where container.hasEnded {
                let isLast: Bool = all.last { $0.name == container.name } == container
                if isOver || !isLast { await runtime.removeContainer(container.id) }
            }
        }
    }

    /// Frees the volumes of a pod that has ended, and of an evicted pod also the containers.
    func cleanUp(_ uid: String, isEvicted: Bool) async {
        defer { releasedPods.update { _ = $0.insert(uid) } }
        guard isEvicted || runtime.host.isolation == .containers, !Task.isCancelled else { return }
        for container in await runtime.listContainers(sandbox: uid) where isEvicted {
            await runtime.removeContainer(container.id)
        }
        await finishFileWork(of: uid)
        try? await runtime.host.removeFiles(of: uid) { directory in
            try directory.unmountVolumes()
            Files.remove(directory.volumes)
        }
    }
}
