import AgentCore
import Basics
import Host
import Objects
import PodRuntime
import Reconciling
import Resources
import Views
package import Volumes

extension NodeAgent {
    /// Calls `step` once in each housekeeping interval, until the task is cancelled.
    func periodically(_ step: () async throws -> Void) async {
        let pause: UInt64 = configuration.settings.housekeepingMilliseconds
        while await Pulse.deadlines.nextBeat(ofMilliseconds: pause) {
            await logging(step)
        }
    }

    /// Nil after a failure, which it logs.
    @discardableResult
    func logging<Value>(_ work: () async throws -> Value) async -> Value? {
        do {
            return try await work()
        } catch {
            if !Task.isCancelled { configuration.log.warning("housekeeping: \(error)") }
            return nil
        }
    }

    var activePods: [Object] {
        let released: Set<String> = releasedPods.value
        return currentPods.filter { !released.contains($0.uid) }
    }

    /// Lists and purges the node's deleted volumes.
    package var trash: VolumeReclaimer { reclaimer }

    func reclaimVolumes() async {
        await reclaimer.run { [events] volume, message in
            events.record(PodEvent("VolumeFailedDelete", message, isWarning: true), pod: volume)
        } advise: { [self] message in
            var condition = CoreV1.NodeCondition()
            condition.status = "True"
            condition.reason = "DeletedVolumesTakeSpace"
            condition.message = message ?? ""
            setCondition("VolumeTrashPressure", to: message == nil ? nil : condition)
        }
    }

    var disks: DiskWatcher { DiskWatcher(configuration, runtime, sampler) }

    /// Shows the core what is left of the node's supplies, until the task is cancelled.
    func measureNode() async {
        var disks: DiskWatcher = disks
        await disks.saveThresholds()
        await periodically {
            // The ages of images allow only for the clock's steps between two such readings.
            _ = ClockSteps.ofProcess()
            await disks.saveThresholds()
            let reading: NodeReading = try await disks.read()
            reclaimer.setShortOfSpace(reading.shortVolumeDirectory != nil)
            post(.nodeReport(.measured(reading)))
        }
    }

    func measure(_ pods: [Object], withDisks: Bool) async throws -> [PodUsage] {
        let usage: NodeUsage = try await sampler.sample(pods, includesIdle: withDisks)
        return withDisks ? try await sampler.withDisks(usage).pods : usage.pods
    }

    /// Frees the volumes of a pod that has ended, and of an evicted pod also the containers.
    func cleanUp(_ uid: String, isEvicted: Bool) async {
        defer { releasedPods.update { _ = $0.insert(uid) } }
        guard !Task.isCancelled else { return }
        let freesDisk: Bool = isEvicted || runtime.host.isolation == .containers
        for container in await runtime.listContainers(sandbox: uid) where isEvicted {
            await runtime.removeContainer(container.id)
        }
        await finishFileWork(of: uid)
        try? await runtime.host.removeFiles(of: uid) { directory in
            try directory.unmountVolumes()
            if freesDisk { Files.remove(directory.volumes) }
        }
    }
}
