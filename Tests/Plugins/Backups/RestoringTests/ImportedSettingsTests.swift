import Basics
import Documents
import Host
import HostFiles
import Migration
import Restoring
import Testing

@Suite struct ImportedSettingsTests {
    private func settings(
        services: JSON, pods: JSON = [], _ change: (inout HostOptions) -> Void = { _ in }
    ) throws -> ImportedSettings {
        var conversion = UpstreamImport(keys: nil)
        let range: JSON = [
            "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
            "metadata": ["name": "kubernetes"], "spec": ["cidrs": services],
        ]
        let node: JSON = [
            "apiVersion": "v1", "kind": "Node", "metadata": ["name": "a"],
            "spec": ["podCIDRs": pods],
        ]
        for (path, json) in [("servicecidrs/kubernetes", range), ("minions/a", node)] {
            _ = try conversion.convert(key: Bytes("/registry/\(path)".utf8), value: json.bytes())
        }
        var options = HostOptions(role: .server)
        change(&options)
        return try ImportedSettings(conversion, serverNames: ["localhost", "api.test"], options)
    }

    @Test func bothFamiliesStayInEitherOrder() throws {
        let found = try settings(
            services: ["fd00:43::/112", "10.43.0.0/16"], pods: ["fd00:42:0:1::/64", "10.42.1.0/24"])
        #expect(found.network.serviceCIDR == "10.43.0.0/16,fd00:43::/112")
        #expect(found.network.clusterRanges.map(\.description) == ["10.42.0.0/16", "fd00:42::/56"])
        #expect(found.serverNames == ["api.test"])
        #expect(found.losses.isEmpty && found.leftToWorkloads.isEmpty)
    }

    @Test func aFlagMayMoveThePodsAndIsToldWhatThatCosts() throws {
        let found = try settings(services: ["10.43.0.0/16"], pods: ["10.42.1.0/24"]) {
            $0.kubernetes.network.clusterRange = IPNetwork("10.50.0.0/16")
            $0.tlsNames = ["other.test"]
        }
        #expect(found.network.clusterRange.description == "10.50.0.0/16")
        #expect(found.losses.count == 2)
        #expect(found.losses.first?.contains("10.42.0.0/16") == true)
        #expect(found.losses.last?.contains("api.test") == true)
    }

    @Test func podsLeaveARangeThatServicesAreIn() throws {
        let found = try settings(services: ["10.96.0.0/12"], pods: ["10.97.1.0/24"])
        #expect(found.network.clusterRange.description == "10.244.0.0/16")
    }

    @Test func servicesNeverLoseTheirRange() {
        for ranges: JSON in [["fd00:43::/112"], ["10.0.0.0/8"]] {
            #expect(throws: HostError.self) { try settings(services: ranges) }
        }
        #expect(throws: HostError.self) {
            try settings(services: ["10.43.0.0/16"]) {
                $0.kubernetes.network.serviceRange = IPNetwork("10.96.0.0/16")
            }
        }
    }
}
