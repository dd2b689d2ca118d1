import Basics
import Documents
import Kinds
import Objects
import Testing

@Suite struct ServiceRuleTests {
    private func replaced(by spec: String) throws -> JSON {
        let old = try create(
            .service,
            """
            spec: {type: LoadBalancer, clusterIP: 10.96.0.5, externalTrafficPolicy: Local,
              healthCheckNodePort: 30001, ports: [{port: 80, nodePort: 30080}]}
            """)
        return try update(.service, old) {
            $0["spec"] = try decode(.service, "spec: \(spec)")["spec"]
        }["spec"] ?? .null
    }

    @Test func replacingKeepsAllocations() throws {
        let spec = try replaced(
            by: "{type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 81}]}")
        #expect(spec["clusterIP"] == "10.96.0.5")
        #expect(spec["healthCheckNodePort"] == 30001)
        #expect(spec["ports"]?[0]?["nodePort"] == 30080)
    }

    @Test func changingTheTypeDropsAllocations() throws {
        let spec = try replaced(
            by: "{externalTrafficPolicy: Local, ports: [{port: 80, nodePort: 30080}]}")
        #expect(spec["ports"]?[0]?["nodePort"] == nil)
        #expect(spec["externalTrafficPolicy"] == nil)
        let alias = try replaced(
            by: "{type: ExternalName, externalName: db.example.com., clusterIP: 10.96.0.5}")
        #expect(alias["clusterIP"] == nil)
    }

    @Test func theAddressIsImmutable() throws {
        #expect(
            try rejectedFields { try replaced(by: "{clusterIP: 10.96.0.6, ports: [{port: 80}]}") }
                == ["spec.clusterIPs[0]"])
    }

    @Test(arguments: ["TCP", "UDP"]) func protocolsShareANodePort(_ second: String) throws {
        let yaml = """
            spec: {type: NodePort, ports: [{name: a, port: 53, nodePort: 30053},
              {name: b, port: 53, protocol: \(second), nodePort: 30053}]}
            """
        #expect(try rejectedFields { try create(.service, yaml) }.isEmpty == (second == "UDP"))
    }

    @Test(arguments: ["127.0.0.1", "127.64.0.2", "fe80::1", "010.0.0.1"])
    func endpointsAvoidLocalAddresses(_ address: String) throws {
        let fields = try rejectedFields {
            try create(.endpoints, "subsets: [{addresses: [{ip: '\(address)'}]}]")
        }
        #expect(fields.isEmpty == (address == "127.64.0.2"))
    }
}
