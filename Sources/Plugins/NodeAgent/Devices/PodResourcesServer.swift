import AgentCore
import Basics
import Documents
import DriverClient
import HTTP
package import Objects
import Views

/// The pod-resources API, from which monitors learn which container has which device.
package struct PodResourcesServer: Sendable {
    private let plugins: DevicePlugins
    private let drivers: ResourceDrivers
    private let pods: @Sendable () -> [Object]

    /// `pods` gives the node's pods that have not ended.
    package init(
        _ plugins: DevicePlugins, _ drivers: ResourceDrivers,
        pods: @escaping @Sendable () -> [Object]
    ) {
        (self.plugins, self.drivers, self.pods) = (plugins, drivers, pods)
    }

    /// Runs until the task is cancelled.
    package func run() async {
        var router = GRPCRouter()
        func add(_ method: String, _ answer: @escaping @Sendable (Bytes) -> (any WireMessage)?) {
            router.unary("/v1.PodResourcesLister/" + method) { bytes, _, reply in
                // Off the event loop, which the agent's store connection shares.
                Task {
                    guard let found: Bytes = answer(bytes)?.protobufBytes else {
                        return reply(GRPCStatus(.notFound, "the pod is not on this node"))
                    }
                    reply(found)
                }
            }
        }
        add("List") { _ in list(pods()) }
        add("Get") { bytes in
            let wanted = try? DriverPodResources(protobuf: bytes)
            let found: [Object] = pods().filter {
                $0.name == wanted?.name && $0.namespace == wanted?.namespace
            }
            return found.isEmpty ? nil : list(found.suffix(1))
        }
        add("GetAllocatableResources") { _ in
            var answer = DriverAllocatableDevices()
            for (resource, plugin) in plugins.table.current.sorted(by: { $0.key < $1.key }) {
                let ids: [String] = plugin.details.devices.values.filter(\.isHealthy).map(\.id)
                answer.devices += devices(ids.sorted(), of: resource)
            }
            return answer
        }
        await plugins.host.serve(router, in: "pod-resources")
    }

    /// One entry for each device, because each has its own topology.
    private func devices(_ ids: [String], of resource: String) -> [DriverDevices] {
        let listed = plugins.table.current[resource]?.details.devices
        return ids.map { id in
            var entry = DriverDevices()
            (entry.resource, entry.ids) = (resource, [id])
            if let device = listed?[id], device.hasTopology { entry.topology = device.topology }
            return entry
        }
    }

    private func list(_ pods: [Object]) -> DriverPodResourcesList {
        var list = DriverPodResourcesList()
        for pod in pods {
            let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
            var entry = DriverPodResources()
            (entry.name, entry.namespace) = (pod.name, pod.namespace)
            for container in spec.initContainers.filter({ $0.restartPolicy == "Always" })
                + spec.containers
            {
                var part = DriverPodResources.Container()
                part.name = container.name
                part.devices = plugins.grants(of: container.name, in: pod.uid).flatMap {
                    devices($0.ids, of: $0.resource)
                }
                part.claims = drivers.claims(of: container, in: pod).map(Self.claim)
                entry.containers.append(part)
            }
            list.pods.append(entry)
        }
        return list
    }

    private static func claim(_ prepared: PreparedClaim) -> DriverPodResources.Claim {
        var claim = DriverPodResources.Claim()
        (claim.name, claim.namespace) = (prepared.name, prepared.namespace)
        for device in prepared.answer.devices {
            var entry = DriverPodResources.ClaimedDevice()
            (entry.driver, entry.pool, entry.name) = (prepared.driver, device.pool, device.name)
            entry.shareID = device.shareID
            entry.cdiDevices = device.cdiDevices.map { name in DriverName.with { $0.name = name } }
            claim.devices.append(entry)
        }
        return claim
    }
}
