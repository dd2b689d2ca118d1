import AgentCore
import Basics
import Documents
import DriverClient
import HTTP
import Kinds
package import Objects
import PodRuntime
import Views
import WireMessages

/// The devices of one resource that one container has.
struct DeviceGrant: LedgerEntry {
    let container: String
    let resource: String
    let ids: [String]
    var answer: DriverAllocation.Container = DriverAllocation.Container()
    var needsPreStart: Bool = false
    var bootID: String = ""

    init(container: String, resource: String, ids: [String]) {
        (self.container, self.resource, self.ids) = (container, resource, ids)
    }

    init(_ json: JSON) {
        self.init(
            container: json.string("container"), resource: json.string("resource"),
            ids: json.stringList("ids"))
        let bytes: Bytes = (try? Base64.decode(json.string("answer")).get()) ?? []
        answer = (try? DriverAllocation.Container(protobuf: bytes)) ?? answer
        (needsPreStart, bootID) = (json["preStart"] == true, json.string("boot"))
    }

    var json: JSON {
        let bytes: Bytes = answer.protobufBytes
        var json: JSON = ["container": .string(container), "resource": .string(resource)]
        json["ids"] = JSON(strings: ids)
        json["answer"] = .string(Base64.encode(bytes))
        json["preStart"] = .bool(needsPreStart)
        json["boot"] = .string(bootID)
        return json
    }
}

extension DevicePlugins {
    /// The pods that hold devices, by uid.
    package var pods: Set<String> { Set(ledger.all.keys) }

    /// Gives each container the devices in its limits. It keeps them until `release`.
    package func allocate(_ pod: Object) async throws {
        let claimed: Set<String> = DeviceClaims.claimedResources(of: pod)
        let known: [String: Count] = counts.value.filter { !claimed.contains($0.key) }
        guard !known.isEmpty else { return }
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        // The devices of init containers that have ended, by resource.
        var spare: [String: [String]] = [:]
        for (index, container) in (spec.initContainers + spec.containers).enumerated() {
            let ends: Bool =
                index < spec.initContainers.count && container.restartPolicy != "Always"
            for limit in container.resources.limits where known[limit.key] != nil {
                let count = Int(clamping: Quantity(limit.value)?.value ?? 0)
                guard count > 0 else { continue }
                let reusable: [String] = spare[limit.key] ?? []
                let ids: [String] = try await turns.take(limit.key) {
                    try await grant(count, of: limit.key, to: container.name, pod.uid, reusable)
                }
                let taken: Set<String> = Set(ids)
                spare[limit.key] = reusable.filter { !taken.contains($0) } + (ends ? ids : [])
            }
        }
    }

    private func grant(
        _ count: Int, of resource: String, to container: String, _ pod: String, _ spare: [String]
    ) async throws -> [String] {
        let key: String = "\(container) \(resource)"
        let earlier: DeviceGrant? = ledger[pod][key]
        if let earlier, earlier.bootID == host.bootID { return earlier.ids }
        let (driver, details) = try await table.require(resource, for: pod)
        var ids: [String] = earlier?.ids ?? []
        // After a reboot, a device may be gone or broken.
        if ids.isEmpty || !ids.allSatisfy({ details.devices[$0]?.isHealthy == true }) {
            let others: [DeviceGrant] =
                ledger.others(than: pod) + ledger[pod].filter { $0.key != key }.values
            let used = Set(others.filter { $0.resource == resource }.flatMap(\.ids))
            let free: [String] = details.devices.values.filter {
                $0.isHealthy && !used.contains($0.id)
            }
            .map(\.id).sorted()
            ids = try await choose(
                count, required: Array(spare.prefix(count)), free, driver, details)
        }
        var request = DriverDeviceSets()
        request.containers = [.with { $0.names = ids }]
        let allocation: DriverAllocation = try await driver.call(Self.service + "Allocate", request)
        guard allocation.containers.count == 1 else {
            throw driver.failure("Allocate", .aborted, "the answer is not for one container")
        }
        var grant = DeviceGrant(container: container, resource: resource, ids: ids)
        grant.answer = allocation.containers[0]
        (grant.needsPreStart, grant.bootID) = (details.options.preStart, host.bootID)
        try await ledger.set(grant, key: key, pod: pod, on: host.runtime)
        return ids
    }

    private func choose(
        _ count: Int, required: [String], _ free: [String], _ driver: Driver, _ details: Details
    ) async throws -> [String] {
        guard count - required.count <= free.count else {
            throw DriverError(
                "\(driver.title) has \(free.count) healthy devices left; the pod needs \(count)")
        }
        var preferred: [String] = []
        if details.options.preferredAllocation, required.count < count {
            var wish = DriverPreferenceRequest.Container()
            (wish.available, wish.required, wish.size) = (required + free, required, Int64(count))
            var request = DriverPreferenceRequest()
            request.containers = [wish]
            let answer: DriverDeviceSets = try await driver.call(
                Self.service + "GetPreferredAllocation", request)
            preferred = answer.containers.first?.names ?? []
        }
        var left: Set<String> = Set(free)
        return required
            + (preferred + free).filter { left.remove($0) != nil }
            .prefix(count - required.count)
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
                seconds: 30)
        }
        return edits
    }

    /// Frees a pod's devices.
    package func release(_ pod: String) async {
        for key in ledger[pod].keys {
            await host.persist(for: pod, reason: "FailedReleaseDevices") {
                try await ledger.set(nil, key: key, pod: pod, on: host.runtime)
            }
        }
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
