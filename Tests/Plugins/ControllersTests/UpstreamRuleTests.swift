import Basics
import Controllers
import Documents
import Kinds
import Objects
import Testing
import Views

/// Rules of Kubernetes' controllers that only uncommon situations show.
struct UpstreamRuleTests {
    private var cluster = TestCluster.workloads(
        adding: StorageControllers.reconcilers(localStorage: false))

    private func count(_ reason: String) -> Int {
        cluster.events.count { $0.hasPrefix(reason + " ") }
    }

    private mutating func setImage(_ kind: ResourceKind, _ image: String) {
        cluster.setSpec(kind, "web", "template", Samples.template(image: image))
    }

    @Test mutating func aReplicaSetAdoptsNoFinishedPod() {
        let pod = cluster.create(.pod, Samples.pod("done", labels: ["app": "web"]))
        cluster.end(pod, code: 0)
        cluster.create(.replicaSet, Samples.replicaSet(replicas: 1))
        cluster.converge()
        #expect(cluster.get(.pod, "done")?.ownerReferences == [] && cluster.activePods.count == 1)
    }

    @Test mutating func aNegativeHistoryLimitKeepsEveryRevision() {
        cluster.create(
            .statefulSet, Samples.deployment(replicas: 1, spec: ["revisionHistoryLimit": -1]))
        for image in ["web:2", "web:3"] {
            cluster.converge()
            setImage(.statefulSet, image)
        }
        cluster.converge()
        #expect(cluster.all(.controllerRevision).count == 3)
    }

    @Test mutating func aFailedMemberOfAnOrderedSetWaitsForItsTurn() {
        cluster.create(.statefulSet, Samples.deployment(replicas: 2))
        cluster.converge()
        cluster.update(.pod, "web-0", .status) { $0.set(nil, at: "status", "conditions") }
        cluster.end(cluster.get(.pod, "web-1"), code: 1)
        cluster.wait(seconds: 10)
        #expect(cluster.get(.pod, "web-1")?.isBeingDeleted == false)
        cluster.delete(.pod, "web-0", grace: 0)
        cluster.converge()
        #expect(cluster.activePods.count == 2)
    }

    @Test(arguments: ["Retain", "Delete"])
    mutating func anOwnerThatIsNoControllerFollowsTheRetentionPolicy(policy: String) {
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
        ]
        let spec: JSON = [
            "volumeClaimTemplates": [["metadata": ["name": "data"], "spec": claim]],
            "persistentVolumeClaimRetentionPolicy": ["whenDeleted": .string(policy)],
        ]
        let set = cluster.create(.statefulSet, Samples.deployment(replicas: 1, spec: spec))
        cluster.converge()
        var plain = OwnerReference(controller: set)
        plain.isController = false
        cluster.update(.persistentVolumeClaim, "data-web-0") {
            $0.set([plain.json], at: "metadata", "ownerReferences")
        }
        cluster.settle()
        let owners = cluster.get(.persistentVolumeClaim, "data-web-0")?.ownerReferences
        #expect(owners == (policy == "Delete" ? [OwnerReference(controller: set)] : []))
    }

    @Test mutating func aDaemonPodThatOnlyWaitsForAFinalizerIsReplaced() throws {
        cluster.create(.daemonSet, Samples.daemonSet())
        cluster.converge()
        let name = try #require(cluster.activePods.first?.name)
        cluster.update(.pod, name) { $0.set(["example.com/hold"], at: "metadata", "finalizers") }
        cluster.end(cluster.get(.pod, name), code: 0)
        cluster.settle()
        #expect(cluster.all(.pod).count == 2 && cluster.activePods.count == 1)
        #expect(count("SucceededDaemonPod") == 1)
    }

    @Test mutating func aSurgeRetiresAnOldPodBehindANoScheduleTaint() {
        let strategy: JSON = ["rollingUpdate": ["maxSurge": 1, "maxUnavailable": 0]]
        cluster.create(.daemonSet, Samples.daemonSet(spec: ["updateStrategy": strategy]))
        cluster.converge()
        cluster.update(.node, "node-1", in: "") {
            $0.set([["key": "k", "effect": "NoSchedule"]], at: "spec", "taints")
        }
        cluster.converge()
        #expect(cluster.activePods.count == 1)
        setImage(.daemonSet, "web:2")
        #expect(cluster.activePods.isEmpty)
    }

    @Test mutating func aDeadlineFailsNoIndex() {
        let spec: JSON = [
            "completionMode": "Indexed", "completions": 1, "backoffLimitPerIndex": 0,
            "activeDeadlineSeconds": 5,
        ]
        cluster.create(.job, Samples.job(spec))
        cluster.converge()
        cluster.wait(seconds: 6)
        cluster.converge()
        let status = cluster.get(.job, "work")?.status
        #expect(status?["failed"] == 1 && status?["failedIndexes"]?.stringValue ?? "" == "")
    }

    @Test func anEvictionThatIsCalledOffSaysSo() {
        var cluster = TestCluster([TaintEvictionController()])
        let taints: JSON = [["key": "k", "effect": "NoExecute"]]
        cluster.create(.node, ["metadata": ["name": "n"], "spec": ["taints": taints]], in: "")
        var pod = Samples.pod("p")
        pod.set("n", at: "spec", "nodeName")
        let toleration: JSON = [
            "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 9,
        ]
        pod.set([toleration], at: "spec", "tolerations")
        cluster.create(.pod, pod)
        cluster.settle()
        cluster.setSpec(.node, "n", "taints", nil)
        cluster.wait(seconds: 20)
        #expect(cluster.events == ["TaintManagerEviction The eviction was cancelled"])
    }

    @Test mutating func aCronJobReportsMissedStartsAndLostJobs() throws {
        let spec: JSON = [
            "schedule": "* * * * *", "jobTemplate": ["spec": Samples.job([:])["spec"] ?? [:]],
        ]
        cluster.create(.cronJob, ["metadata": ["name": "cron"], "spec": spec])
        cluster.now = cluster.now.adding(seconds: 101 * 60)
        cluster.settle()
        #expect(count("TooManyMissedTimes") == 1 && count("MissingJob") == 0)
        cluster.delete(.job, try #require(cluster.names(.job).first))
        cluster.settle()
        #expect(count("MissingJob") == 1)
    }

    @Test mutating func aBudgetWithoutPodsSaysSoOnce() {
        let spec: JSON = ["minAvailable": 1, "selector": ["matchLabels": ["app": "none"]]]
        cluster.create(.podDisruptionBudget, ["metadata": ["name": "b"], "spec": spec])
        cluster.settle()
        #expect(count("NoPods") == 1)
    }

    @Test mutating func nodesAreAnnouncedButNotAgainByTheNextLeader() {
        cluster.settle()
        let old: JSON = ["name": "old", "uid": "1", "creationTimestamp": "2020-01-01T00:00:00Z"]
        cluster.put(Object(kind: .node, json: ["metadata": old]))
        cluster.delete(.node, "node-1", in: "")
        cluster.settle()
        #expect(count("RegisteredNode") == 1 && count("RemovingNode") == 1)
    }

    @Test mutating func aBoundClaimWithoutAVolumeNameIsLost() {
        let metadata: JSON = [
            "name": "c", "annotations": ["pv.kubernetes.io/bind-completed": "yes"],
        ]
        let spec: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
        ]
        cluster.create(.persistentVolumeClaim, ["metadata": metadata, "spec": spec])
        cluster.settle()
        #expect(cluster.get(.persistentVolumeClaim, "c")?.status["phase"] == "Lost")
    }

    @Test mutating func aNamespaceThatAFinalizerKeepsReportsNoContent() {
        cluster.create(
            .namespace, ["metadata": ["name": "kept", "finalizers": ["example.com/hold"]]], in: "")
        cluster.settle()
        cluster.delete(.namespace, "kept", in: "")
        cluster.settle()
        #expect(cluster.reason(.namespace, "kept", "NamespaceContentRemaining") == "ContentRemoved")
    }
}
