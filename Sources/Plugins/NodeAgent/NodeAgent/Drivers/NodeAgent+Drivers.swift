import AgentCore
import Basics
import CSI
import Devices
import DriverClient
import Host
import Objects
import PodRuntime

extension NodeAgent {
    /// Serves the node's drivers until the task is cancelled.
    func runDrivers() async {
        let registry = DriverRegistry(
            drivers.host,
            handlers: [
                "CSIPlugin": drivers.volumes.drivers, "DevicePlugin": drivers.plugins,
                "DRAPlugin": drivers.claims,
            ])
        let resources = PodResourcesServer(drivers.plugins, drivers.claims) { self.activePods }
        await withDiscardingTaskGroup { group in
            group.addTask { await registry.run() }
            group.addTask { await resources.run() }
            group.addTask { await self.drivers.plugins.run() }
            group.addTask { await self.drivers.claims.run() }
            group.addTask {
                await self.drivers.claims.reportHealth { self.reportHealth(ofPod: $0) }
            }
            group.addTask { await self.drivers.volumes.run { self.nodeState.value.object } }
            await reportDevices()
        }
    }

    /// Shows the device plugins' lists in the statuses of the Node and of their pods.
    private func reportDevices() async {
        let plugins: DevicePlugins = drivers.plugins
        while !Task.isCancelled {
            let seen: Int = plugins.changes.value
            // The core learns of a device before the scheduler does.
            post(.devices(known: drivers.deviceResources, offers: plugins.offers))
            nodeState.update { $0.devices = plugins.counts.value }
            for uid in plugins.records.keys { reportHealth(ofPod: uid) }
            await plugins.changes.wait { $0 != seen }
        }
    }

    private func reportHealth(ofPod uid: String) {
        if let pod: Object = knownPods.withLock({ $0[uid] }) { reportHealth(of: pod) }
    }

    /// Does nothing for a pod without devices.
    func reportHealth(of pod: Object) {
        let health: PodHealth = drivers.health(of: pod)
        if !health.isEmpty { report(pod.uid, .health(health)) }
    }

    /// Detaches the volumes of a node whose pods have all stopped. Blocking.
    public static func dropMounts(directory: String, kubeletRoot: String) throws {
        try ExternalVolumes.dropMounts(nodeDirectory: directory, kubeletRoot: kubeletRoot)
        try PodDirectory.unmountVolumes(ofNode: directory)
    }
}
