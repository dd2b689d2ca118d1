import Documents
import ServiceProxy
import Testing

struct NodePortClaimsTests {
    private let samples: Samples

    init() throws { samples = try Samples() }

    private func routes(_ transport: JSON) -> [String: [ServiceRoute]] {
        let port: JSON = ["port": 80, "nodePort": 30_080, "protocol": transport]
        return ["default/web": samples.compile(["type": "NodePort", "ports": [port]], []).routes]
    }

    @Test func `The first cluster keeps a node port of its protocol`() {
        let scope = "test-\(UInt64.random(in: 0 ... .max))"
        var (first, second) = (NodePortClaims(scope: scope), NodePortClaims(scope: scope))
        let changes = [
            first.update(routes("TCP"), retries: false),
            second.update(routes("TCP"), retries: false), second.update([:], retries: true),
        ]
        #expect(changes == [false, true, false])
        #expect(second.conflicts["default/web"]?.hasPrefix("node port 30080/TCP belongs") == true)
        _ = second.update(routes("UDP"), retries: false)
        #expect(first.refused.isEmpty && second.refused.isEmpty)
    }
}
