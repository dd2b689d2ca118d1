import AgentCore
import Basics
import Documents
import Objects
import Resources
import Testing

/// What the core counts for the kubelet's metrics.
@Suite struct NodeMetricsTests {
    private var node = CoreFixture()

    @Test mutating func `A volume is desired at once, and actual when it is mounted`() {
        node.holds = ["stage"]
        node.feed(.pod(CoreFixture.pod("a", claims: ["local"])))
        node.feed(.pod(CoreFixture.pod("b", claims: ["disk"])))
        #expect(node.core.volumeCounts == VolumeCounts(desired: 2, actual: 1))
        node.answer()
        #expect(node.core.volumeCounts == VolumeCounts(desired: 2, actual: 2))
        node.delete("a")
        #expect(node.core.volumeCounts == VolumeCounts(desired: 1, actual: 1))
    }

    @Test mutating func `A pod that is slow to stop counts as one eviction`() {
        let limited: JSON = ["resources": ["limits": ["ephemeral-storage": "1Ki"]]]
        let pod = CoreFixture.pod("a", container: limited)
        node.holds = ["stop"]
        node.feed(.pod(pod))
        var usage = PodUsage(pod)
        usage.containers = [
            ContainerUsage(id: "a0", name: "c", image: "i", startedAt: WallTime(seconds: 0))
        ]
        usage.containers[0].logs = DiskUsage(bytes: 2_000)
        for _ in 1...2 { node.feed(.nodeReport(.storageMeasured([usage]))) }
        #expect(node.evictions == ["ephemeralcontainerfs.limit"])
    }
}
