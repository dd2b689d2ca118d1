import HostPlan
import Testing

struct HiddenVerbTests {
    @Test(arguments: [
        HiddenVerb.supervisor, .server(replica: 3), .agent(node: "7"), .network, .simulatedNodes,
    ])
    func aVerbIsReadAsItIsWritten(verb: HiddenVerb) {
        let words = verb.arguments(dataDir: "/a b")
        #expect(HiddenVerb(words) == verb)
        #expect(HiddenVerb(words + ["--help"]) == nil && HiddenVerb(words.dropLast()) == nil)
    }

    @Test func onlyASupervisorOfThePreviousReleaseReachesThemByThePublicNames() {
        let typed = ["server", "--data-dir", "/d", "--replica", "2"]
        #expect(HiddenVerb(typed) == nil)
        #expect(HiddenVerb(typed + ["--needs-release-0.6"]) == .server(replica: 2))
    }
}
