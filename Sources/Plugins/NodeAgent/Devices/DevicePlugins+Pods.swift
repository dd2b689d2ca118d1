package import AgentCore
package import Basics
import Documents
import DriverClient
import HTTP
package import Objects
import PodRuntime

extension DeviceGrant {
    var answer: DriverAllocation.Container {
        (try? DriverAllocation.Container(protobuf: encodedAnswer))
            ?? DriverAllocation.Container()
    }
}

/// The calls to device plugins. `Holdings` decides which devices a container gets.
extension DevicePlugins {
    /// What is on the disk, by pod uid and key.
    package var records: [String: [String: DeviceGrant]] { ledger.all }

    /// By resource.
    package var offers: [String: DeviceOffer] {
        table.current.mapValues { _, details in
            DeviceOffer(
                healthy: Set(details.devices.values.filter(\.isHealthy).map(\.id)),
                hasPreference: details.options.preferredAllocation,
                needsPreStart: details.options.preStart)
        }
    }

    package func save(_ grant: DeviceGrant?, key: String, pod: String) async throws {
        try await ledger.set(grant, key: key, pod: pod, on: host.runtime)
    }

    /// The devices that the plugin would rather give, the best first.
    package func prefer(
        _ count: Int, of resource: String, available: [String], required: [String], for pod: String
    ) async throws -> [String] {
        let (driver, _) = try await table.require(resource, for: pod)
        var wish = DriverPreferenceRequest.Container()
        (wish.available, wish.required, wish.size) = (available, required, Int64(count))
        var request = DriverPreferenceRequest()
        request.containers = [wish]
        let answer: DriverDeviceSets = try await driver.call(
            Self.service + "GetPreferredAllocation", request)
        return answer.containers.first?.names ?? []
    }

    /// Returns what the plugin adds to a container with these devices, encoded.
    package func allocate(_ ids: [String], of resource: String, for pod: String) async throws
        -> Bytes
    {
        let (driver, _) = try await table.require(resource, for: pod)
        var request = DriverDeviceSets()
        request.containers = [.with { $0.names = ids }]
        let allocation: DriverAllocation = try await driver.call(Self.service + "Allocate", request)
        guard allocation.containers.count == 1 else {
            throw driver.failure("Allocate", .aborted, "the answer is not for one container")
        }
        return allocation.containers[0].protobufBytes
    }

    func grants(of container: String, in pod: String) -> [DeviceGrant] {
        ledger[pod].values.filter { $0.container == container }.sorted { $0.resource < $1.resource }
    }

    /// Tells the plugins that ask for it of a container's start, and returns what it gets.
    package func start(_ container: String, of pod: String) async throws -> DeviceEdits {
        var edits = DeviceEdits()
        for grant in grants(of: container, in: pod) {
            edits.add(grant.answer)
            guard grant.needsPreStart else { continue }
            let (driver, _) = try await table.require(grant.resource, for: pod)
            let _: DriverEmpty = try await driver.call(
                Self.service + "PreStartContainer", DriverNames.with { $0.names = grant.ids },
                within: .seconds(30))
        }
        return edits
    }

    /// Shows the health of the pod's devices in `allocatedResourcesStatus`.
    package func showHealth(in pod: inout Object) {
        let uid: String = pod.uid
        guard !ledger[uid].isEmpty else { return }
        let plugins = table.current
        for list in ["containerStatuses", "initContainerStatuses"] {
            pod.status.updateEach(list) { status in
                let shown: [JSON] = grants(of: status.string("name"), in: uid).map { grant in
                    let devices: [JSON] = grant.ids.map { id in
                        let device = plugins[grant.resource]?.details.devices[id]
                        let health: String =
                            device.map { $0.isHealthy ? "Healthy" : "Unhealthy" } ?? "Unknown"
                        return ["resourceID": .string(id), "health": .string(health)]
                    }
                    return ["name": .string(grant.resource), "resources": .array(devices)]
                }
                if !shown.isEmpty { status["allocatedResourcesStatus"] = .array(shown) }
            }
        }
    }
}
