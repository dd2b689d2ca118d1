import HTTP
import NIOPosix
import Store
import TestSupport
import Testing

/// Ids in the bodies of the JSON gateway.
@Suite(.timeLimit(.minutes(1)))
struct GatewayNumberTests {
    /// Raises an alarm in a member's name. Answers the status, and whose alarms there are.
    private func raiseAlarm(_ memberID: String) async throws -> (status: Int, members: [UInt64]) {
        try await withServedStore { store, port in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton)
            defer { client.close() }
            let response = try await client.request(
                HTTPClientRequest(method: "POST", target: "/v3/maintenance/alarm"),
                body: bytes(
                    #"{"action":"ACTIVATE","memberID":\#(memberID),"alarm":"NOSPACE"}"#))
            return (response.status, try await store.status().raised.map(\.memberID))
        }
    }

    /// Rounded, it would be somebody else's.
    @Test(arguments: ["10276657743932975437", #""10276657743932975437""#])
    func `A large id is taken as it is, in quotes or not`(memberID: String) async throws {
        let (status, members) = try await raiseAlarm(memberID)
        #expect(status == 200 && members == [10_276_657_743_932_975_437])
    }

    @Test func `One of over 64 bits is refused`() async throws {
        let (status, members) = try await raiseAlarm("18446744073709551616")
        #expect(status == 400 && members == [])
    }
}
