import Controllers
import Documents
import Kinds
import Objects
import Testing

struct QuotaTests {
    private var cluster: TestCluster = TestCluster([ResourceQuotaController()])

    private var used: [JSON?] {
        let status: JSON? = cluster.get(.resourceQuota, "q")?.status
        return ["pods", "count/pods"].map { status?.path("used", $0) }
    }

    @Test mutating func podsThatTheirNodeNeverRemovesAreReleased() {
        let hard: JSON = ["pods": "3", "count/pods": "3"]
        cluster.create(.resourceQuota, ["metadata": ["name": "q"], "spec": ["hard": hard]])
        for name in ["quick", "slow", "endless"] {
            var pod: JSON = Samples.pod(name)
            pod.set("lost", at: "spec", "nodeName")
            cluster.create(.pod, pod)
        }
        cluster.settle()
        cluster.delete(.pod, "quick", grace: 10)
        cluster.delete(.pod, "slow", grace: 30)
        cluster.delete(.pod, "endless", grace: .max)
        cluster.settle()
        cluster.wait(seconds: 19)
        #expect(used == ["3", "3"])
        cluster.wait(seconds: 2)
        #expect(used == ["2", "3"])
        cluster.wait(seconds: 40)
        #expect(used == ["1", "3"])
    }
}
