import Controllers
import Documents
import Kinds
import Objects
import Reconciling
import Testing

@Suite struct EdgeCaseTests {
    @Test func aRecreateDeploymentNeedsAllItsPodsToBeAvailable() {
        var cluster = TestCluster([DeploymentController(), ReplicaSetController()])
        cluster.create(
            .deployment, Samples.deployment(replicas: 2, spec: ["strategy": ["type": "Recreate"]]))
        for expected: JSON in ["False", "False", "True"] {
            cluster.settle()
            let conditions = cluster.get(.deployment, "web")?.status["conditions"]?.elements
            #expect(conditions?.first { $0["type"] == "Available" }?["status"] == expected)
            cluster.runKubelet(limit: 1)
        }
    }

    @Test func aNewDefaultStartsNoRollout() throws {
        var cluster = TestCluster([DeploymentController()])
        cluster.create(.deployment, Samples.deployment())
        cluster.settle()
        var set = try #require(cluster.all(.replicaSet).first)
        set.json.set(nil, at: "spec", "template", "spec", "dnsPolicy")
        cluster.put(set)
        cluster.settle()
        #expect(cluster.all(.replicaSet).map(\.name) == [set.name])
    }

    @Test func podsThatDoNotExistAreUnavailable() {
        var cluster = TestCluster([DeploymentController()])
        cluster.create(.deployment, Samples.deployment())
        cluster.settle()
        #expect(cluster.get(.deployment, "web")?.status["unavailableReplicas"] == 3)
    }

    @Test func aStaleDesiredSizeDoesNotStopARollout() {
        var cluster = TestCluster.workloads()
        cluster.create(.deployment, Samples.deployment(replicas: 1))
        cluster.converge()
        cluster.update(.replicaSet, cluster.names(.replicaSet)[0]) {
            $0.set("2", at: "metadata", "annotations", "deployment.kubernetes.io/desired-replicas")
        }
        cluster.setSpec(.deployment, "web", "template", Samples.template(image: "web:2"))
        cluster.converge()
        #expect(cluster.images == ["web:2"])
    }

    @Test func anEmptySelectorIsANewTemplate() {
        var cluster = TestCluster([DeploymentController()])
        cluster.create(.deployment, Samples.deployment())
        var term: JSON = ["topologyKey": "zone"]
        for (index, key) in ["labelSelector", "namespaceSelector"].enumerated() {
            cluster.settle()
            term[key] = [:]
            var template = Samples.template()
            let rule: JSON = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
            template.set(rule, at: "spec", "affinity", "podAntiAffinity")
            cluster.setSpec(.deployment, "web", "template", template)
            #expect(cluster.all(.replicaSet).count == index + 2)
        }
    }

    @Test func failingPodsAreReplacedSlowlyButForEver() {
        var cluster = TestCluster([ReplicaSetController()])
        // Without nodes, this template allows eight pods.
        var template = Samples.template()
        let padding = JSON.string(String(repeating: "x", count: 2_000_000))
        template.set([["name": "main", "image": "i", "args": [padding]]], at: "spec", "containers")
        cluster.create(.replicaSet, Samples.replicaSet(replicas: 1, spec: ["template": template]))
        cluster.settle()
        for losses in 1...9 {
            cluster.end(cluster.activePods.first, code: 1)
            cluster.settle()
            #expect(cluster.activePods.count == (losses < 5 ? 1 : 0))
            if losses >= 5 { cluster.wait(seconds: (1 << Int64(losses - 5)) + 1) }
        }
        #expect(cluster.activePods.count == 1)
    }

    @Test func tolerationSecondsEndForATaintWithoutATime() {
        var cluster = TestCluster([TaintEvictionController()])
        func add(_ name: String, seconds: Int64) {
            var pod = Samples.pod(name)
            pod.set("n", at: "spec", "nodeName")
            let toleration: JSON = [
                "key": "repair", "operator": "Exists", "effect": "NoExecute",
                "tolerationSeconds": .integer(seconds),
            ]
            pod.set([toleration], at: "spec", "tolerations")
            cluster.create(.pod, pod)
        }
        func evicted(after seconds: Int64) -> [String] {
            cluster.settle()
            cluster.wait(seconds: seconds)
            return cluster.all(.pod).filter(\.isBeingDeleted).map(\.name)
        }
        cluster.create(.node, ["metadata": ["name": "n"]], in: "")
        add("guest", seconds: 3)
        add("forever", seconds: .max)
        #expect(evicted(after: 100) == [])
        cluster.update(.node, "n") {
            $0.set([["key": "repair", "effect": "NoExecute"]], at: "spec", "taints")
        }
        #expect(evicted(after: 2) == [])
        add("late", seconds: 3)
        #expect(evicted(after: 2) == ["guest"])
        #expect(evicted(after: 2) == ["guest", "late"])
    }

    private func bare(_ kind: ResourceKind, _ name: String) -> Object {
        var metadata: JSON = ["name": .string(name), "uid": .string(kind.qualifiedPlural + name)]
        if kind.isNamespaced { metadata["namespace"] = "shop" }
        return Object(kind: kind, json: ["metadata": metadata])
    }

    @Test func everyKindOwnsAndIsCollected() {
        var cluster = TestCluster([GarbageCollector()], namespaces: ["shop"])
        for served in Kinds.served where served.isStored && served.storageKind != .event {
            let kind = served.storageKind
            var reference = OwnerReference(controller: cluster.put(bare(kind, "owner")))
            reference.apiVersion = served.apiVersion
            var dependent = bare(kind, "dependent")
            dependent.ownerReferences = [reference]
            cluster.put(dependent)
            cluster.settle()
            #expect(cluster.get(kind, "dependent", in: "shop")?.isBeingDeleted == false, "\(kind)")
            var successor = bare(kind, "owner")
            successor.metadata["uid"] = "another"
            cluster.put(successor)
            cluster.settle()
            #expect(cluster.get(kind, "dependent", in: "shop")?.isBeingDeleted != false, "\(kind)")
        }
    }

    @Test func namespaceDeletionCoversEveryKind() {
        var cluster = TestCluster([NamespaceController()], namespaces: ["shop"])
        for kind in Kinds.all where kind.isNamespaced { cluster.put(bare(kind, "one")) }
        #expect(cluster.view.count > 25)
        cluster.delete(.namespace, "shop")
        cluster.settle()
        #expect(cluster.view.count == 0)
    }
}
