import Basics
import Controllers
import Documents
import Kinds
import Objects
import Reconciling
import Testing
import Views

extension Samples {
    static func job(_ spec: JSON, restart: JSON = "Never") -> JSON {
        var spec = spec
        spec["template"] = template(app: "work")
        spec.set(restart, at: "template", "spec", "restartPolicy")
        return ["metadata": ["name": "work"], "spec": spec]
    }

    static func daemonSet(_ name: String = "web", spec: JSON = [:]) -> JSON {
        var json = deployment(name, spec: spec)
        json.set(nil, at: "spec", "replicas")
        return json
    }
}

extension TestCluster {
    /// The controllers that need no live nodes. Every status that they write must be valid.
    static func workloads(adding others: [any Reconciler] = []) -> TestCluster {
        let chosen = ControllerService.reconcilers().filter {
            !($0 is NodeLifecycleController || $0 is TaintEvictionController)
        }
        var cluster = TestCluster(chosen + others)
        cluster.create(.node, ["metadata": ["name": "node-1"]], in: "")
        let kinds: [ResourceKind] = [.job, .statefulSet, .daemonSet, .podDisruptionBudget]
        var before: [String: Object] = [:]
        cluster.check = { cluster in
            for new in kinds.flatMap({ cluster.all($0) }) {
                guard let old = before.updateValue(new, forKey: new.uid), old.status != new.status
                else { continue }
                var json = old.json
                json["status"] = new.status
                #expect(throws: Never.self) {
                    try Strategy.prepareUpdate(
                        new.kind, old: old, new: json, subresource: .status, now: cluster.now)
                }
            }
        }
        return cluster
    }

    func names(_ kind: ResourceKind) -> [String] { all(kind).map(\.name) }

    var activePods: [Object] {
        all(.pod).filter {
            !$0.isBeingDeleted && ["Pending", "Running"].contains(CoreV1.Pod($0).status.phase)
        }
    }

    var images: [String] { activePods.map { CoreV1.Pod($0).spec.containers[0].image } }

    mutating func setSpec(_ kind: ResourceKind, _ name: String, _ key: String, _ value: JSON?) {
        update(kind, name) { $0.set(value, at: "spec", key) }
        settle()
    }

    mutating func end(_ object: Object?, code: Int64, condition: JSON = "Other") {
        guard let object else {
            Issue.record("no pod to end")
            return
        }
        var container = CoreV1.ContainerStatus()
        container.name = "main"
        container.state.terminated.exitCode = code
        container.state.terminated.finishedAt = now
        var pod = CoreV1.Pod(object)
        pod.status.phase = code == 0 ? "Succeeded" : "Failed"
        pod.status.containerStatuses = [container]
        pod.status.conditions = [CoreV1.PodCondition(["type": condition, "status": "True"])]
        put(Object(kind: .pod, json: pod.json))
    }

    func reason(_ kind: ResourceKind, _ name: String, _ type: JSON) -> String? {
        let conditions: [JSON] = get(kind, name)?.status["conditions"]?.elements ?? []
        return conditions.first { $0["type"] == type }?["reason"]?.stringValue
    }
}
