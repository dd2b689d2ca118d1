import AgentCore
import Basics
import Documents
package import DriverClient
import HTTP
import Kinds
package import Objects
package import PodRuntime
import Store
package import Views
import WireMessages

/// The drivers of dynamic resource allocation on this node, and the claims that they have prepared.
package final class ResourceDrivers: DriverHandler {
    private static let versions: [String] = ["v1.DRAPlugin", "v1beta1.DRAPlugin"]
    /// A driver that restarts within this time keeps its ResourceSlices.
    private static let absenceMilliseconds: UInt64 = 30_000

    package let kind: String = "DRA driver"
    let ledger: Ledger<PreparedClaim>
    private let host: DriverHost
    /// The details are the path of the driver's service.
    let table: DriverTable<String> = DriverTable(kind: "DRA driver")
    let health: Watched<DeviceHealth> = Watched(DeviceHealth())
    private let turns: Turns = Turns()
    /// Drivers that have gone, and since when.
    private let absent: Watched<[String: MonotonicTime]> = Watched([:])

    /// Blocking.
    package init(_ host: DriverHost) throws {
        self.host = host
        ledger = try Ledger(directory: host.runtime.directory + "/drivers/claims")
    }

    // MARK: Drivers

    package func register(_ driver: Driver) throws(DriverError) {
        guard let version: String = Self.versions.first(where: driver.versions.contains) else {
            throw driver.failure(
                "GetInfo", .invalidArgument, "it supports none of \(Self.versions)")
        }
        table.set(driver, "/k8s.io.kubelet.pkg.apis.dra.\(version)/")
    }

    package func serve(_ driver: Driver) async {
        if driver.versions.contains(Self.healthService) { await followHealth(of: driver) }
        await Watched(false).wait { $0 }
        table.set(driver, nil)
        absent.update { $0[driver.name] = .now() }
    }

    /// Deletes the node's slices of drivers that stay away, so that no more pods are sent to them.
    /// Runs until the task is cancelled.
    package func run() async {
        while !Task.isCancelled {
            await absent.wait { !$0.isEmpty }
            guard (try? await Task.sleep(for: .seconds(2))) != nil else { return }
            let gone: [String: MonotonicTime] = absent.value.filter {
                MonotonicTime.now().milliseconds(since: $0.value) >= Self.absenceMilliseconds
            }
            guard !gone.isEmpty else { continue }
            let request = RangeRequest(ResourceKind.resourceSlice.prefix())
            guard let stored = try? await host.access.store.range(request) else { continue }
            var done: [String: MonotonicTime] = gone.filter { absent.value[$0.key] == $0.value }
            for slice in stored.keyValues.compactMap({ try? Object.decode($0) }) {
                let name: String = slice.spec.string("driver")
                guard done[name] != nil, table.current[name] == nil,
                    slice.spec.string("nodeName") == host.nodeName
                else { continue }
                if case .written = await host.access.delete(slice) { continue }
                done[name] = nil
            }
            absent.update { [done] in $0 = $0.filter { done[$0.key] != $0.value } }
        }
    }

    // MARK: Pods

    /// The pods that hold claims, by uid.
    package var pods: Set<String> { Set(ledger.all.keys) }

    /// Has the drivers prepare a pod's claims. What an earlier agent has prepared needs no driver.
    package func prepare(_ pod: Object, access: ObjectAccess) async throws {
        var claims: [(name: String, isOwn: Bool)] = try DeviceClaims.uses(of: pod).map { use in
            guard let name: String = use.claim else {
                throw DriverError("the ResourceClaim for \"\(use.name)\" is not created yet")
            }
            return (name, use.template != nil)
        }
        if let name = DeviceClaims.extendedClaim(of: pod) { claims.append((name, true)) }
        for (name, isOwn) in claims {
            let claim: Object = try await access.require(
                .resourceClaim, namespace: pod.namespace, name: name)
            guard DeviceClaims.isReserved(claim, for: pod),
                !isOwn || claim.controllerOwner?.uid == pod.uid
            else { throw DriverError("the ResourceClaim \(name) is not reserved for the pod") }
            for driver in Set(DeviceClaims.results(of: claim).map { $0.string("driver") }).sorted()
            {
                let entry = PreparedClaim(claim, driver: driver)
                try await turns.take(entry.key) { try await prepare(entry, for: pod.uid) }
            }
        }
    }

    private func prepare(_ wanted: PreparedClaim, for pod: String) async throws {
        if ledger[pod][wanted.key]?.bootID == host.bootID { return }
        // A claim is freed when its pod has ended, which can be before the driver has let go.
        let others: [PreparedClaim] = ledger.others(than: pod)
        if let old = others.first(where: {
            $0.namespace == wanted.namespace && $0.name == wanted.name && $0.uid != wanted.uid
        }) {
            throw DriverError(
                "old ResourceClaim with same name \(old.name) and different UID \(old.uid) still "
                    + "exists: DRA driver \(old.driver) has not yet released it")
        }
        if let holder: PreparedClaim = others.first(where: wanted.conflicts) {
            throw DriverError(
                "DRA driver \(wanted.driver) has not yet released the claim \(holder.name)")
        }
        if let shared = others.first(where: { $0.key == wanted.key && $0.bootID == host.bootID }) {
            return try await ledger.set(shared, key: wanted.key, pod: pod, on: host.runtime)
        }
        let (driver, service) = try await table.require(wanted.driver, for: pod)
        try await ledger.set(wanted, key: wanted.key, pod: pod, on: host.runtime)
        let method: String = service + "NodePrepareResources"
        let answer: DriverPreparedClaims = try await driver.call(
            method, wanted.request, seconds: 45)
        guard let result = answer.claims[wanted.uid], result.error.isEmpty else {
            let problem: String = answer.claims[wanted.uid]?.error ?? "the answer lacks it"
            throw driver.failure(method, .aborted, "claim \(wanted.name): \(problem)")
        }
        var prepared: PreparedClaim = wanted
        (prepared.answer, prepared.bootID) = (result, host.bootID)
        try await ledger.set(prepared, key: wanted.key, pod: pod, on: host.runtime)
    }

    /// Unprepares the claims that no other pod uses. Returns when that is done, or the task is
    /// cancelled.
    package func release(_ pod: String) async {
        for (key, entry) in ledger[pod] {
            await host.persist(for: pod, reason: "FailedUnprepareDynamicResources") {
                try await turns.take(key) {
                    if !ledger.others(than: pod).contains(where: { $0.key == key }) {
                        try await unprepare(entry, for: pod)
                    }
                    try await ledger.set(nil, key: key, pod: pod, on: host.runtime)
                }
            }
        }
    }

    private func unprepare(_ entry: PreparedClaim, for pod: String) async throws {
        let (driver, service) = try await table.require(entry.driver, for: pod)
        let method: String = service + "NodeUnprepareResources"
        let answer: DriverUnpreparedClaims = try await driver.call(
            method, entry.request, seconds: 45)
        let problem: String = answer.claims[entry.uid]?.name ?? "the answer lacks it"
        guard !problem.isEmpty else { return }
        throw driver.failure(method, .aborted, "claim \(entry.name): \(problem)")
    }

    /// The prepared claims that a container names, each with only the devices that it asks for.
    func claims(of container: CoreV1.Container, in pod: Object) -> [PreparedClaim] {
        guard !ledger[pod.uid].isEmpty else { return [] }
        let extended: [String] = DeviceClaims.extendedRequests(of: pod)
            .filter { $0.string("containerName") == container.name }.map {
                $0.string("requestName")
            }
        let uses: [DeviceClaims.Use] = DeviceClaims.uses(of: pod)
        return ledger[pod.uid].sorted { $0.key < $1.key }.compactMap { _, entry -> PreparedClaim? in
            if entry.name == DeviceClaims.extendedClaim(of: pod), !extended.isEmpty {
                return entry.narrowed(to: extended)
            }
            let requests: [String] = container.resources.claims.filter { wanted in
                uses.contains { $0.name == wanted.name && $0.claim == entry.name }
            }.map(\.request)
            return requests.isEmpty ? nil : entry.narrowed(to: requests)
        }
    }

    /// The CDI names of the devices that a container has claimed.
    package func cdiDevices(of container: CoreV1.Container, in pod: Object) -> [String] {
        claims(of: container, in: pod).flatMap(\.answer.devices).flatMap(\.cdiDevices)
    }
}
