import AgentCore
import Basics
import Documents
import Objects
import PodRuntime
import Testing

@Suite struct PullRetryTests {
    @Test func `The pulls for an image volume back off as those for a container do`() {
        var node = CoreFixture(usesImages: true)
        var pod = CoreFixture.pod("a", claims: ["v"])
        pod.spec["volumes"] = [["name": "v", "image": ["reference": "model:1"]]]
        node.missingImageVolume = "v"
        node.feed(.pod(pod))
        for (ticket, seconds) in zip(1..., [10, 20, 40, 80, 160, 300, 300] as [UInt64]) {
            #expect(node.take() == ["findImage"])
            node.feed(.nodeReport(.imageFound(ticket: ticket, .success(.absent))))
            node.feed(.nodeReport(.pulled(ticket: ticket, .failure(.other("not found")))))
            node.pass(seconds: seconds - 1)
            #expect(node.take() == ["pullImage"] && node.events.last == "FailedMount")
            node.pass(seconds: 1)
        }
    }

    @Test func `Pulls that stall together count once, and for an hour`() {
        func minute(_ count: UInt64) -> MonotonicTime {
            MonotonicTime(nanoseconds: count * 60_000_000_000)
        }
        var stalls = RegistryStalls()
        for begun: UInt64 in [0, 1, 3] {
            stalls.note("a.test", begun: minute(begun), now: minute(begun + 2))
        }
        #expect(stalls.counts(now: minute(64)) == ["a.test": 2])
        #expect(stalls.counts(now: minute(65)).isEmpty)
    }
}
