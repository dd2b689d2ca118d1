import Documents
import Kinds
import Objects
import Testing

@Test func `The patterns of a claim share one budget and are compiled once`() throws {
    func rejected(_ counts: [Int]) throws -> [String] {
        let requests = counts.enumerated().map { index, count in
            "{name: r\(index), exactly: {deviceClassName: c, selectors: [{cel: {expression: "
                + "\"device.driver.matches('(abcdefghij){\(count)}')\"}}]}}"
        }
        let claim = "spec: {devices: {requests: [\(requests.joined(separator: ", "))]}}"
        return try rejectedFields { try create(.resourceClaim, claim) }
    }
    #expect(try rejected(Array(repeating: 1000, count: 8)).isEmpty)
    #expect(
        try rejected(Array(993...1000)).last
            == "spec.devices.requests[7].exactly.selectors[0].cel.expression")
}
