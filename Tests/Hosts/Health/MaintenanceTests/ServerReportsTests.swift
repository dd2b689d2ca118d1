import Health
import Host
import HostFiles
import Maintenance
import Testing

struct ServerReportsTests {
    private func check(_ answers: [(name: String, answers: Bool)]) -> ClusterHealth.Check? {
        ServerReports(
            answers.map {
                (
                    ServerAddress(name: $0.name, host: "192.0.2.1", port: 6443),
                    $0.answers ? .success(HealthReport()) : .failure(HostError("refused"))
                )
            }
        ).servers
    }

    @Test func oneSilentServerFailsTheCheck() {
        let found = check([("s1", true), ("s2", false)])
        #expect(found?.isHealthy == false && found?.detail.hasPrefix("s2 does not answer") == true)
    }

    @Test func aProviderIsNamedWithEachServerThatCannotReachIt() {
        var failing = HealthReport()
        failing.providers = ["no keys"]
        func providers(_ second: HealthReport) -> ClusterHealth.Check? {
            ServerReports([
                (
                    ServerAddress(name: "s1", host: "192.0.2.1", port: 6443),
                    .success(HealthReport())
                ),
                (ServerAddress(name: "s2", host: "192.0.2.2", port: 6443), .success(second)),
            ]).providers
        }
        #expect(
            providers(failing)?.isHealthy == false && providers(failing)?.detail == "s2: no keys")
        #expect(providers(HealthReport()) == nil)
    }

    @Test func theServerOfTheFlagCountsOnlyWhileNoOtherIsKnown() {
        #expect(check([("", false), ("s1", true)])?.isHealthy == true)
        #expect(check([("", false)])?.isHealthy == false)
    }
}
