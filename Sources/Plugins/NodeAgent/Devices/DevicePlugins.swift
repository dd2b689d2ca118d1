import AgentCore
import Basics
import Documents
package import DriverClient
import Glibc
import HTTP
import Host
import Objects
package import PodRuntime

/// The device plugins of this node, and the devices that they list.
package final class DevicePlugins: DriverHandler {
    /// How many devices of a resource exist, and how many of them are healthy.
    package struct Count: Sendable, Hashable {
        /// Nil until the plugin has registered with this agent.
        package let capacity: Int?
        package let allocatable: Int

        /// Of a resource whose plugin has not registered with this agent.
        package static let unregistered: Count = Count(capacity: nil, allocatable: 0)
    }

    struct Details: Sendable {
        let options: DriverOptions
        /// By id.
        var devices: [String: DriverDeviceList.Device] = [:]
    }

    static let service: String = "/v1beta1.DevicePlugin/"
    private static let devicesMax: Int = 100_000
    private static let resourcesMax: Int = 256

    package let kind: String = "device plugin"
    /// By resource. A resource whose plugin is away has no allocatable devices.
    package let counts: Watched<[String: Count]>
    /// Counts the changes of the plugins and their lists.
    package let changes: Watched<Int> = Watched(0)
    let host: DriverHost
    /// The plugins that have listed their devices.
    let table: DriverTable<Details> = DriverTable(kind: "device plugin")
    let ledger: Ledger<DeviceGrant>
    /// The plugins that registered on `kubelet.sock`, by resource.
    private let direct: Locked<[String: Task<Void, Never>]> = Locked([:])
    private let resourcesPath: String
    private let publishing: Locked<Void> = Locked(())

    /// Blocking.
    package init(_ host: DriverHost) throws {
        self.host = host
        ledger = try Ledger(directory: host.runtime.directory + "/drivers/devices")
        resourcesPath = host.runtime.directory + "/drivers/resources.json"
        let saved: JSON? = try Files.readTextIfPresent(resourcesPath).flatMap {
            try? JSON.parse(Bytes($0.utf8))
        }
        let names: [String] = saved?["format"] == 1 ? saved?.stringList("resources") ?? [] : []
        counts = Watched(Dictionary(names.map { ($0, Count.unregistered) }) { $1 })
    }

    /// Takes registrations until the task is cancelled.
    package func run() async {
        let folder: String = host.root + "/device-plugins"
        // A plugin registers again when its socket disappears.
        try? await host.runtime.blocking {
            for name in try Files.entriesIfPresent(folder) {
                var status = stat()
                guard unsafe lstat(folder + "/" + name, &status) == 0 else { continue }
                if status.st_mode & S_IFMT == S_IFSOCK { Files.remove(folder + "/" + name) }
            }
        }
        var router = GRPCRouter()
        router.unary("/v1beta1.Registration/Register") { bytes, _, reply in
            do throws(DriverError) {
                try self.accept(bytes, in: folder)
                reply(Bytes())
            } catch {
                self.host.warn(nil, "FailedPluginRegistration", error.description)
                reply(GRPCStatus(.invalidArgument, error.description))
            }
        }
        await host.serve(router, in: "device-plugins")
        for task in direct.withLock({ $0 }).values { task.cancel() }
    }

    private func accept(_ bytes: Bytes, in folder: String) throws(DriverError) {
        guard let request = try? DriverRegisterRequest(protobuf: bytes) else {
            throw DriverError("a device plugin's registration is malformed")
        }
        var driver = Driver(
            kind, name: String(request.resourceName.prefix(400)),
            endpoint: folder + "/" + request.endpoint, host: host)
        driver.versions = [request.version]
        try check(driver)
        guard !request.endpoint.isEmpty, !request.endpoint.pathParts.contains("..") else {
            throw driver.failure("Register", .invalidArgument, "the endpoint must be in \(folder)")
        }
        let isAccepted: Bool = direct.withLock { [driver] tasks in
            guard tasks[driver.name] != nil || tasks.count < Self.resourcesMax else { return false }
            tasks.updateValue(Task { await self.serve(driver) }, forKey: driver.name)?.cancel()
            return true
        }
        guard !isAccepted else { return }
        throw driver.failure("Register", .resourceExhausted, "the node has too many resources")
    }

    private func check(_ driver: Driver) throws(DriverError) {
        let domain: String = "." + driver.name.prefix { $0 != "/" }
        guard driver.name.contains("/"), !domain.hasSuffix(".kubernetes.io"),
            !driver.name.hasPrefix("requests."),
            NameRules.qualifiedName("requests." + driver.name).isEmpty
        else {
            throw driver.failure("Register", .invalidArgument, "not an extended resource's name")
        }
        guard driver.versions.contains("v1beta1") else {
            throw driver.failure("Register", .invalidArgument, "it does not support v1beta1")
        }
    }

    package func register(_ driver: Driver) throws(DriverError) { try check(driver) }

    /// Follows the plugin's list, and connects again when it ends.
    package func serve(_ driver: Driver) async {
        var pause: Int = 250
        var reported: String?
        while !Task.isCancelled {
            do throws(DriverError) {
                let options: DriverOptions = try await driver.call(
                    Self.service + "GetDevicePluginOptions", within: .seconds(10))
                try await driver.watch(Self.service + "ListAndWatch") {
                    (list: DriverDeviceList) async throws(DriverError) in
                    guard list.devices.count <= Self.devicesMax else {
                        throw driver.failure(
                            "ListAndWatch", .resourceExhausted, "over \(Self.devicesMax) devices")
                    }
                    let devices = Dictionary(list.devices.map { ($0.id, $0) }) { $1 }
                    await set(driver, Details(options: options, devices: devices))
                    reported = nil
                }
            } catch {
                await set(driver, nil)
                if error.description != reported, !Task.isCancelled {
                    host.warn(nil, "DevicePluginUnavailable", error.description)
                }
                reported = error.description
            }
            try? await Task.sleep(for: .milliseconds(pause))
            pause = min(pause * 2, 30_000)
        }
    }

    private func set(_ driver: Driver, _ details: Details?) async {
        table.set(driver, details)
        // In a task of its own, because this one may have been cancelled.
        await Task { try? await host.runtime.blocking { self.recount(driver.name) } }.value
        changes.update { $0 += 1 }
    }

    /// A new name is saved first, so that a later agent withdraws it from the Node. Blocking.
    private func recount(_ resource: String) {
        publishing.withLock { _ in
            var all: [String: Count] = counts.value
            let devices = table.current[resource]?.details.devices
            guard devices != nil || all[resource] != nil else { return }
            let count = Count(
                capacity: devices?.count ?? all[resource]?.capacity,
                allocatable: devices?.values.count(where: \.isHealthy) ?? 0)
            if all.updateValue(count, forKey: resource) == nil {
                let json: JSON = ["format": 1, "resources": JSON(strings: all.keys.sorted())]
                try? Files.makeDirectories(Files.folder(of: resourcesPath))
                try? Files.replace(resourcesPath, with: json.bytes(), syncs: true)
            }
            counts.update { [all] in $0 = all }
        }
    }
}

extension DriverDeviceList.Device {
    var isHealthy: Bool { health == "Healthy" }
}
