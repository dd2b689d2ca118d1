import Basics
import Controllers
import Documents
import Kinds
import Objects
import Reconciling
import Testing

/// Controllers whose writes are undone back off, and busy ones do not.
struct LoopTests {
    private var cluster: TestCluster

    init() {
        let all = ControllerService.reconcilers(rootCertificatePEM: "pem").filter {
            !($0 is NodeLifecycleController || $0 is TaintEvictionController)
        }
        cluster = TestCluster(all.map { LoopBrake($0) })
        cluster.create(.node, ["metadata": ["name": "node-1"]], in: "")
    }

    private var isBraked: Bool { cluster.events.contains { $0.hasPrefix("ReconcileLoop ") } }

    /// Runs `undo` whenever it finds something to undo, for five minutes. Returns how often.
    private mutating func fight(_ undo: (inout TestCluster) -> Bool) -> Int {
        var rounds = 0
        for _ in 0..<300 {
            cluster.settle()
            while rounds < 200, undo(&cluster) {
                rounds += 1
                cluster.settle()
            }
            cluster.wait(seconds: 1)
        }
        return rounds
    }

    private static let service: JSON = [
        "metadata": ["name": "web"], "spec": ["selector": ["app": "web"], "ports": [["port": 80]]],
    ]

    static let victims: [(ResourceKind, JSON, ResourceKind)] = [
        (.replicaSet, Samples.replicaSet(replicas: 1), .pod),
        (.statefulSet, Samples.deployment(replicas: 1), .pod),
        (.daemonSet, Samples.daemonSet(), .pod),
        (.deployment, Samples.deployment(replicas: 0), .replicaSet),
        (.service, service, .endpoints), (.service, service, .endpointSlice),
        (.secret, ["metadata": ["name": "unrelated"]], .configMap),
    ]

    @Test(arguments: victims.indices)
    mutating func whatIsDeletedAgainAndAgainComesBackSlowly(index: Int) {
        let (kind, json, victim) = Self.victims[index]
        cluster.create(kind, json)
        let rounds = fight { cluster in
            guard let object = cluster.all(victim).first else { return false }
            cluster.delete(victim, object.name, grace: 0)
            return true
        }
        #expect((10..<120).contains(rounds) && isBraked, "\(rounds) rounds")
        cluster.wait(seconds: 120)
        #expect(cluster.all(victim).count == 1)
    }

    @Test mutating func aJobWhosePodsAreDeletedBacksOff() {
        cluster.create(.job, Samples.job(["backoffLimit": 1000]))
        let rounds = fight { cluster in
            guard let pod = cluster.activePods.first else { return false }
            cluster.delete(.pod, pod.name, grace: 0)
            return true
        }
        // After 10, 20, 40 and 80 s.
        #expect(rounds == 5)
    }

    @Test mutating func aDeploymentWhoseReplicaSetsAreAlteredMakesFewOfThem() {
        cluster.create(.deployment, Samples.deployment(replicas: 0))
        let rounds = fight { cluster in
            let unaltered = cluster.all(.replicaSet).first {
                $0.spec.path("template", "spec", "hostname") == nil
            }
            guard let set = unaltered else { return false }
            cluster.update(.replicaSet, set.name) {
                $0.set("altered", at: "spec", "template", "spec", "hostname")
            }
            return true
        }
        #expect((4..<15).contains(rounds), "\(rounds) rounds")
    }

    @Test mutating func aFastJobUnderAQuotaAndAServiceIsNotSlowed() {
        cluster.create(
            .resourceQuota, ["metadata": ["name": "q"], "spec": ["hard": ["pods": "9"]]])
        cluster.create(.job, Samples.job(["completions": 90]))
        for _ in 0..<90 {
            cluster.converge()
            let pod = cluster.activePods.first
            cluster.end(pod, code: 0)
            cluster.settle()
            if let pod { cluster.delete(.pod, pod.name, grace: 0) }
        }
        #expect(cluster.reason(.job, "work", "Complete") == "CompletionsReached" && !isBraked)
    }

    @Test mutating func aFlappingPodKeepsItsEndpointsCurrent() {
        cluster.create(.service, Self.service)
        var pod = cluster.create(.pod, Samples.pod("p", labels: ["app": "web"]))
        for round in 0..<150 {
            let ready: JSON = ["type": "Ready", "status": round % 2 == 0 ? "False" : "True"]
            pod.status = ["phase": "Running", "podIP": "10.0.0.1", "conditions": [ready]]
            pod = cluster.put(pod)
            cluster.settle()
        }
        #expect(
            cluster.get(.endpoints, "web")?.json["subsets"]?[0]?["addresses"] != nil && !isBraked)
    }
}
