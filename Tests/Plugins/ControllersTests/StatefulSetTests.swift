import Basics
import Documents
import Kinds
import Objects
import Testing
import Views

struct StatefulSetTests {
    private var cluster = TestCluster.workloads()
    private var status: AppsV1.StatefulSetStatus {
        .init(cluster.get(.statefulSet, "web")?.status ?? .null)
    }

    private mutating func create(_ spec: JSON = [:], replicas: Int64 = 3) {
        var spec = spec
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Mi"]],
        ]
        spec["volumeClaimTemplates"] = [["metadata": ["name": "data"], "spec": claim]]
        cluster.create(.statefulSet, Samples.deployment(replicas: replicas, spec: spec))
        cluster.settle()
    }

    private mutating func set(_ key: String, _ value: JSON) {
        cluster.setSpec(.statefulSet, "web", key, value)
    }

    @Test mutating func scalesInOrderAndKeepsClaims() {
        create(["ordinals": ["start": 5], "minReadySeconds": 10])
        cluster.converge()
        #expect(cluster.names(.pod) == ["web-5"])
        for _ in 0..<3 {
            cluster.wait(seconds: 11)
            cluster.converge()
        }
        #expect(status.availableReplicas == 3)
        set("replicas", 1)
        #expect(cluster.activePods.map(\.name) == ["web-5", "web-6"])
        cluster.converge()
        #expect(cluster.names(.pod) == ["web-5"])
        #expect(cluster.names(.persistentVolumeClaim) == (5...7).map { "data-web-\($0)" })
    }

    @Test mutating func updatesDownToThePartitionAndReusesRevisions() {
        create(["updateStrategy": ["rollingUpdate": ["partition": 2]]])
        cluster.converge()
        let first = status.currentRevision
        set("template", Samples.template(image: "web:2"))
        cluster.end(cluster.get(.pod, "web-0"), code: 1)
        cluster.wait(seconds: 3)
        cluster.converge()
        #expect(cluster.images == ["web:1", "web:1", "web:2"])
        #expect(status.currentRevision == first && status.updatedReplicas == 1)
        set("updateStrategy", [:])
        cluster.converge()
        #expect(status.currentRevision != first && status.currentReplicas == 3)
        set("template", Samples.template())
        cluster.converge()
        #expect(cluster.get(.controllerRevision, first)?.json["revision"] == 3)
        set("revisionHistoryLimit", 0)
        #expect(cluster.names(.controllerRevision) == [first])
    }

    @Test(arguments: [0, 1, 2])
    mutating func aBrokenUpdateStopsAtTheLimit(limit: Int) {
        var strategy: JSON = ["type": limit == 0 ? "OnDelete" : "RollingUpdate"]
        if limit == 2 { strategy["rollingUpdate"] = ["maxUnavailable": "50%"] }
        create(["podManagementPolicy": "Parallel", "updateStrategy": strategy], replicas: 5)
        #expect(cluster.all(.pod).count == 5)
        cluster.converge()
        set("template", Samples.template(image: "broken"))
        cluster.converge()
        #expect(cluster.images.map { $0 == "broken" } == (0..<5).map { $0 >= 5 - limit })
        set("template", Samples.template())
        cluster.converge()
        #expect(status.readyReplicas == 5)
    }

    @Test(arguments: ["Retain", "Delete"], ["Retain", "Delete"])
    mutating func claimsFollowTheLatestRetentionPolicy(scaled: String, deleted: String) {
        let key = "persistentVolumeClaimRetentionPolicy"
        create([key: ["whenDeleted": "Delete", "whenScaled": .string(scaled)]])
        cluster.converge()
        set("replicas", 1)
        cluster.converge()
        let kept = scaled == "Delete" ? 1 : 3
        #expect(cluster.all(.persistentVolumeClaim).count == kept)
        set(key, ["whenDeleted": .string(deleted)])
        cluster.delete(.statefulSet, "web")
        cluster.converge()
        #expect(cluster.all(.persistentVolumeClaim).count == (deleted == "Delete" ? 0 : kept))
    }

    @Test(arguments: ["web-0", "web-1"])
    mutating func aStuckUpdateDoesNotSpread(deleted: String) {
        create(["updateStrategy": ["type": "RollingUpdate"]])
        cluster.converge()
        set("template", Samples.template(image: "broken"))
        cluster.converge()
        cluster.delete(.pod, deleted)
        cluster.converge()
        #expect(cluster.images == ["web:1", "web:1", "broken"])
    }

    @Test mutating func aClaimKeepsTheControllerOfItsTemplate() {
        let owner = cluster.create(.configMap, ["metadata": ["name": "operator"]])
        let claim: JSON = [
            "metadata": [
                "name": "data", "ownerReferences": [OwnerReference(controller: owner).json],
            ],
            "spec": [
                "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Mi"]],
            ],
        ]
        let spec: JSON = [
            "persistentVolumeClaimRetentionPolicy": ["whenDeleted": "Delete"],
            "volumeClaimTemplates": [claim],
        ]
        cluster.create(.statefulSet, Samples.deployment(replicas: 1, spec: spec))
        cluster.converge()
        #expect(cluster.names(.pod) == ["web-0"])
        #expect(cluster.all(.persistentVolumeClaim).map(\.controllerOwner?.uid) == [owner.uid])
    }

    @Test mutating func waitsForATakenNameAndAdoptsItsOrphans() {
        cluster.create(.pod, Samples.pod("web-0"))
        create()
        #expect(cluster.events.contains("FailedCreate Error creating: pod web-0 already exists"))
        cluster.delete(.pod, "web-0")
        cluster.converge()
        let uids = cluster.all(.pod).map(\.uid)
        cluster.delete(.statefulSet, "web", .orphan)
        cluster.settle()
        create()
        #expect(cluster.activePods.map(\.uid) == uids && status.updatedReplicas == 3)
    }
}
