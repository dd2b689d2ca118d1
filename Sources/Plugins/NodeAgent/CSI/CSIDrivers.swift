import Basics
import Documents
package import DriverClient
import HTTP
import Kinds
import Objects
import PodRuntime

/// The CSI drivers that are registered on this node.
package final class CSIDrivers: DriverHandler {
    struct Details: Sendable {
        enum Capability: Int64 {
            case stage = 1
            case statistics, expansion, condition, singleNodeModes, mountGroup
        }

        var info: DriverNodeInfo
        let capabilities: Set<Capability>
    }

    static let service: String = "/csi.v1.Node/"

    package let kind: String = "CSI driver"
    let table: DriverTable<Details> = DriverTable(kind: "CSI driver")
    /// Counts what the Node and the CSINode have to show.
    let changes: Watched<Int> = Watched(0)
    private let host: DriverHost

    init(_ host: DriverHost) { self.host = host }

    package func register(_ driver: Driver) async throws(DriverError) {
        guard driver.name.utf8.count <= 63, NameRules.dnsSubdomain(driver.name.lowercased()).isEmpty
        else { throw driver.failure("GetInfo", .invalidArgument, "the name is not valid") }
        guard driver.versions.contains(where: { $0.hasPrefix("1.") || $0.hasPrefix("v1.") }) else {
            throw driver.failure("GetInfo", .invalidArgument, "it does not support CSI 1")
        }
        let info: DriverNodeInfo = try await info(of: driver)
        let listed: DriverNodeCapabilities = try await driver.call(
            Self.service + "NodeGetCapabilities")
        let capabilities = Set(
            listed.capabilities.compactMap { Details.Capability(rawValue: $0.rpc.value) })
        set(driver, Details(info: info, capabilities: capabilities))
    }

    private func set(_ driver: Driver, _ details: Details?) {
        table.set(driver, details)
        changes.update { $0 += 1 }
    }

    /// One driver's bad values must not keep the Node or the CSINode from being written.
    private func info(of driver: Driver) async throws(DriverError) -> DriverNodeInfo {
        let info: DriverNodeInfo = try await driver.call(Self.service + "NodeGetInfo")
        guard (1...256).contains(info.nodeID.utf8.count) else {
            throw driver.failure(
                "NodeGetInfo", .invalidArgument, "the node id needs 1 to 256 bytes")
        }
        guard info.topology.segments.count <= 32,
            info.topology.segments.allSatisfy({
                NameRules.qualifiedName($0.key).isEmpty && NameRules.labelValue($0.value).isEmpty
            })
        else {
            throw driver.failure(
                "NodeGetInfo", .invalidArgument, "the topology must be at most 32 valid labels")
        }
        return info
    }

    /// Asks for the volume limit again, as often as the CSIDriver says.
    package func serve(_ driver: Driver) async {
        defer { set(driver, nil) }
        let key: Bytes = ResourceKind.csiDriver.key(namespace: "", name: driver.name)
        var waited: Int64 = 0
        while (try? await Task.sleep(for: .seconds(10))) != nil {
            waited += 10
            let spec: JSON? = try? await host.access.get(key)?.spec
            guard let period = spec?["nodeAllocatableUpdatePeriodSeconds"]?.intValue,
                waited >= period
            else { continue }
            waited = 0
            await refreshLimit(of: driver)
        }
    }

    func refreshLimit(of driver: Driver) async {
        guard let info = try? await info(of: driver), var entry = table.current[driver.name],
            entry.driver.serial == driver.serial, entry.details.info.maxVolumes != info.maxVolumes
        else { return }
        entry.details.info.maxVolumes = info.maxVolumes
        set(entry.driver, entry.details)
    }
}
