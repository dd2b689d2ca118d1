import Documents
import Testing
import Views

@Suite struct ViewTests {
    @Test func `Absent and mistyped fields read as zero`() {
        let pod = CoreV1.Pod(["spec": ["nodeName": 5, "securityContext": [:]]])
        #expect(pod.spec.nodeName == "")
        #expect(pod.spec.priority == nil)
        #expect(pod.spec.securityContext.exists)
        #expect(!pod.spec.affinity.nodeAffinity.exists)
    }

    @Test func `Setters keep other fields and omit zeros as the API does`() {
        var set = AppsV1.ReplicaSet(["spec": ["minReadySeconds": 3, "future": true]])
        set.spec.minReadySeconds = 0
        set.spec.replicas = 0
        set.status.replicas = 0
        let expected: JSON = ["spec": ["future": true, "replicas": 0], "status": ["replicas": 0]]
        #expect(set.json == expected)
    }
}
