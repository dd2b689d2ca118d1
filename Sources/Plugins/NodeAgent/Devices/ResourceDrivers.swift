package import AgentCore
package import Basics
import Documents
package import DriverClient
import HTTP
import Kinds
package import Objects
package import PodRuntime
import Store
package import Views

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
    /// The serial numbers of the registered drivers whose sockets accept no connection.
    private let dead: Locked<Set<Int>> = Locked([])
    /// Drivers that have gone or died, and since when.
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
        await withDiscardingTaskGroup { group in
            if driver.versions.contains(Self.healthService) {
                group.addTask { await self.followHealth(of: driver) }
            }
            while (try? await Task.sleep(for: .seconds(3))) != nil {
                let isDead: Bool = await !driver.isListening()
                let hasDied: Bool = dead.withLock { dead in
                    if !isDead { dead.remove(driver.serial) }
                    return isDead && dead.insert(driver.serial).inserted
                }
                if hasDied { absent.update { $0[driver.name] = .now() } }
            }
        }
        table.set(driver, nil)
        dead.withLock { _ = $0.remove(driver.serial) }
        absent.update { $0[driver.name] = .now() }
    }

    private func isPresent(_ name: String) -> Bool {
        let dead: Set<Int> = dead.withLock { $0 }
        return table.all.contains { $0.driver.name == name && !dead.contains($0.driver.serial) }
    }

    /// The node's own slices; nil if no server answers.
    private func slices() async -> [Object]? {
        let request = RangeRequest(ResourceKind.resourceSlice.prefix())
        return try? await host.access.store.range(request).keyValues
            .compactMap { try? Object.decode($0) }
            .filter { $0.spec.string("nodeName") == host.nodeName }
    }

    /// Deletes the node's slices of drivers that stay away, so that no more pods are sent to them.
    /// Runs until the task is cancelled.
    package func run() async {
        // A driver may have died while no agent ran.
        var found: [Object]? = await slices()
        while found == nil, (try? await Task.sleep(for: .seconds(10))) != nil {
            found = await slices()
        }
        for name in (found ?? []).map({ $0.spec.string("driver") }) {
            absent.update { $0[name] = $0[name] ?? .now() }
        }
        while !Task.isCancelled {
            await absent.wait { !$0.isEmpty }
            guard (try? await Task.sleep(for: .seconds(2))) != nil else { return }
            let gone: [String: MonotonicTime] = absent.value.filter {
                MonotonicTime.now().milliseconds(since: $0.value) >= Self.absenceMilliseconds
            }
            guard !gone.isEmpty else { continue }
            guard let stored: [Object] = await slices() else { continue }
            var done: [String: MonotonicTime] = gone.filter { absent.value[$0.key] == $0.value }
            for slice in stored {
                let name: String = slice.spec.string("driver")
                guard done[name] != nil, !isPresent(name) else { continue }
                if case .written = await host.access.delete(slice) { continue }
                done[name] = nil
            }
            absent.update { [done] in $0 = $0.filter { done[$0.key] != $0.value } }
        }
    }

    // MARK: Pods

    /// The pods that hold claims, by uid.
    var pods: Set<String> { Set(ledger.all.keys) }

    /// What is on the disk, by pod uid and key.
    package var records: [String: [String: PreparedClaim]] { ledger.all }

    package func save(_ claim: PreparedClaim?, key: String, pod: String) async throws {
        try await ledger.set(claim, key: key, pod: pod, on: host.runtime)
    }

    /// Reads a pod's claims, and returns each driver's part of each.
    package func wanted(by pod: Object, access: ObjectAccess) async throws -> [PreparedClaim] {
        var parts: [PreparedClaim] = []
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
                parts.append(PreparedClaim(claim, driver: driver))
            }
        }
        return parts
    }

    /// Returns the prepared devices, encoded.
    package func prepare(_ wanted: PreparedClaim, for pod: String, within deadline: Duration?)
        async throws -> Bytes
    {
        let (driver, service) = try await table.require(wanted.driver, for: pod)
        let method: String = service + "NodePrepareResources"
        let answer: DriverPreparedClaims = try await driver.call(
            method, wanted.request, within: deadline)
        guard let result = answer.claims[wanted.uid], result.error.isEmpty else {
            let problem: String = answer.claims[wanted.uid]?.error ?? "the answer lacks it"
            throw driver.failure(method, .aborted, "claim \(wanted.name): \(problem)")
        }
        return result.protobufBytes
    }

    package func unprepare(_ entry: PreparedClaim, for pod: String, within deadline: Duration?)
        async throws
    {
        let (driver, service) = try await table.require(entry.driver, for: pod)
        let method: String = service + "NodeUnprepareResources"
        let answer: DriverUnpreparedClaims = try await driver.call(
            method, entry.request, within: deadline)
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
