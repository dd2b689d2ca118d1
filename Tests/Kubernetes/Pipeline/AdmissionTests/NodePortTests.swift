import Admission
import Documents
import Kinds
import Objects
import Pipeline
import Testing

@Test func `Two protocols share a node port only when the Service is created`() async throws {
    var plugins = AdmissionChain.standard
    plugins.allocators.append(ServiceAllocator.standard)
    try await Fixture.run(plugins: plugins) { f in
        func nodePorts() async throws -> [Int64] {
            let ports = try await f.get(.service, "dns").spec["ports"]?.elements ?? []
            return ports.compactMap { $0["nodePort"]?.intValue }
        }
        let ports = "[{name: t, port: 53, nodePort: 30053}, {name: u, port: 53, protocol: UDP}]"
        try await f.create(.service, "dns", "spec: {type: NodePort, ports: \(ports)}")
        #expect(try await nodePorts() == [30053, 30053])
        let cleared = try yaml(ports)
        try await f.update(.service, "dns") { $0.set(cleared, at: "spec", "ports") }
        let after = try await nodePorts()
        #expect(after.first == 30053 && Set(after).count == 2)
    }
}
