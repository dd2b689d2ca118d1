import AgentCore
import Basics
import Documents
import DriverClient
import Kinds
package import Objects
import PodRuntime
import Views

/// The health of claimed devices, from drivers that report it.
extension ResourceDrivers {
    static let healthService: String = "v1alpha1.DRAResourceHealth"

    /// Runs until the task is cancelled. Without a stream, the health is unknown.
    func followHealth(of driver: Driver) async {
        var pause: Int = 250
        while !Task.isCancelled {
            do throws(DriverError) {
                try await driver.watch("/\(Self.healthService)/NodeWatchResources") {
                    (list: DriverHealthList) in
                    health.update { $0.take(list, from: driver.name, now: .now()) }
                }
            } catch {
                // During an upgrade, the newer driver speaks for the devices.
                if table.current[driver.name]?.driver.serial == driver.serial {
                    health.update { $0.forget(driver.name) }
                }
            }
            try? await Task.sleep(for: .milliseconds(pause))
            pause = min(pause * 2, 5_000)
        }
    }

    /// Calls `wake` for the pods whose status may have changed, until the task is cancelled.
    package func reportHealth(_ wake: (_ pod: String) -> Void) async {
        var seen: Int = 0
        while !Task.isCancelled {
            let expiry: MonotonicTime? = health.value.nextExpiry
            let left: UInt64 = expiry?.milliseconds(since: .now()) ?? .max
            await health.wait(milliseconds: min(left, 86_400_000) + 1) { [seen] in
                $0.version != seen
            }
            let version: Int = health.update {
                $0.expire(now: .now())
                return $0.version
            }
            if version != seen { pods.forEach(wake) }
            seen = version
        }
    }

    /// Adds the pod's claimed devices to its containers' `allocatedResourcesStatus`.
    package func showHealth(in pod: inout Object) {
        let prepared: [PreparedClaim] = ledger[pod.uid].sorted { $0.key < $1.key }.map(\.value)
        guard !prepared.isEmpty else { return }
        let uses: [DeviceClaims.Use] = DeviceClaims.uses(of: pod)
        let containers: [CoreV1.Container] = CoreV1.Pod(pod).spec.containers
        let known: DeviceHealth = health.value
        pod.status.updateEach("containerStatuses") { status in
            let before: [JSON] = status["allocatedResourcesStatus"]?.elements ?? []
            var shown: [JSON] = before.filter { !$0.string("name").hasPrefix("claim:") }
            let container = containers.first { $0.name == status.string("name") }
            for wanted in container?.resources.claims ?? [] {
                let claim: String? = uses.first { $0.name == wanted.name }?.claim
                var seen: Set<JSON?> = []
                let devices: [JSON] = prepared.filter { $0.name == claim }.flatMap { entry in
                    entry.narrowed(to: [wanted.request]).answer.devices.map {
                        known.status(of: $0, driver: entry.driver)
                    }
                }.filter { seen.insert($0["resourceID"]).inserted }
                guard !devices.isEmpty else { continue }
                let name: String =
                    wanted.name + (wanted.request.isEmpty ? "" : "/\(wanted.request)")
                shown.append(["name": .string("claim:" + name), "resources": .array(devices)])
            }
            if !shown.isEmpty { status["allocatedResourcesStatus"] = .array(shown) }
        }
    }
}
