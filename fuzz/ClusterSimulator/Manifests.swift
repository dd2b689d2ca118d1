import Basics
import Documents
import Kinds
import Objects

/// The objects that simulated users apply. An image's name says how its container behaves.
enum Manifests {
    static let workloads: [ResourceKind] = [
        .deployment, .statefulSet, .daemonSet, .job, .cronJob, .replicaSet, .replicationController,
        .pod,
    ]
    static let scalable: [ResourceKind] = [
        .deployment, .statefulSet, .replicaSet, .replicationController,
    ]

    static func object(_ kind: ResourceKind, _ namespace: String, _ name: String, spec: JSON? = nil)
        -> Object
    {
        var json: JSON = ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind)]
        json["metadata"] = ["name": .string(name)]
        if kind.isNamespaced { json.set(.string(namespace), at: "metadata", "namespace") }
        json["spec"] = spec
        return Object(kind: kind, json: json)
    }

    static func serverImage(_ random: inout SeededRandom) -> JSON {
        let name: String = random.pick(["server", "server", "server", "slow", "flaky", "missing"])
        return .string("\(name):\(random.below(100))")
    }

    static func template(app: String, image: JSON, cpu: String, _ random: inout SeededRandom)
        -> JSON
    {
        var container: JSON = ["name": "main", "image": image]
        container["resources"] = ["requests": ["cpu": .string(cpu)]]
        if random.chance(1, in: 4) || image == "unready:1" {
            container["readinessProbe"] = ["tcpSocket": ["port": 80], "periodSeconds": 20]
        }
        if random.chance(1, in: 6) {
            container["envFrom"] = [["configMapRef": ["name": "settings"]]]
        }
        var spec: JSON = ["containers": [container], "automountServiceAccountToken": false]
        spec["terminationGracePeriodSeconds"] = .integer(random.pick([2, 10, 30]))
        if random.chance(1, in: 6) {
            spec["initContainers"] = [["name": "setup", "image": "setup:1"]]
        }
        if random.chance(1, in: 6) { spec["priorityClassName"] = "high" }
        if random.chance(2, in: 3) {
            spec["tolerations"] = [
                [
                    "key": "node.kubernetes.io/unreachable", "effect": "NoExecute",
                    "tolerationSeconds": 5,
                ]
            ]
        }
        let role: JSON = random.chance(3, in: 5) ? "front" : "back"
        return ["metadata": ["labels": ["app": .string(app), "role": role]], "spec": spec]
    }

    static func workload(_ kind: ResourceKind, in namespace: String, _ random: inout SeededRandom)
        -> Object
    {
        let name: String = "\(kind.singular.prefix(4))\(kind.singular.count)-\(random.below(2))"
        let cpu: String = kind == .daemonSet ? "100m" : random.pick(["100m", "300m", "700m"])
        var image: JSON = serverImage(&random)
        if kind == .pod, random.chance(1, in: 2) { image = "unready:1" }
        let template: JSON = template(app: name, image: image, cpu: cpu, &random)
        let labels: JSON = ["app": .string(name)]
        var spec: JSON = ["selector": ["matchLabels": labels], "template": template]
        if scalable.contains(kind) { spec["replicas"] = .integer(Int64(1 + random.below(3))) }
        switch kind {
        case .pod:
            var pod: Object = object(kind, namespace, name, spec: template["spec"])
            pod.json.set(template.path("metadata", "labels"), at: "metadata", "labels")
            return pod
        case .replicationController: spec["selector"] = labels
        case .deployment:
            spec["progressDeadlineSeconds"] = 40
            spec["minReadySeconds"] = random.chance(1, in: 4) ? 5 : 0
            spec["strategy"] = ["type": random.chance(1, in: 4) ? "Recreate" : "RollingUpdate"]
        case .statefulSet: addStatefulParts(&spec, &random)
        case .job: spec = job(template, &random)
        case .cronJob:
            spec = ["schedule": "* * * * *", "jobTemplate": ["spec": job(template, &random)]]
            spec["concurrencyPolicy"] = .string(random.pick(["Allow", "Forbid", "Replace"]))
            spec["successfulJobsHistoryLimit"] = 1
        default: break
        }
        return object(kind, namespace, name, spec: spec)
    }

    private static var claimTemplates: JSON {
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
        ]
        return [["metadata": ["name": "data"], "spec": claim]]
    }

    private static func addStatefulParts(_ spec: inout JSON, _ random: inout SeededRandom) {
        spec["serviceName"] = "front"
        spec["podManagementPolicy"] = random.chance(1, in: 2) ? "Parallel" : "OrderedReady"
        guard random.chance(2, in: 3) else { return }
        spec["volumeClaimTemplates"] = claimTemplates
        spec["persistentVolumeClaimRetentionPolicy"] = [
            "whenDeleted": random.chance(1, in: 2) ? "Delete" : "Retain",
            "whenScaled": random.chance(1, in: 2) ? "Delete" : "Retain",
        ]
    }

    private static func job(_ base: JSON, _ random: inout SeededRandom) -> JSON {
        var template: JSON = base
        let hasDeadline: Bool = random.chance(1, in: 3)
        let image: JSON =
            hasDeadline ? "server:1" : random.chance(1, in: 3) ? "failing:1" : "task:1"
        template.update("spec") { spec in
            spec["restartPolicy"] = random.chance(1, in: 4) ? "OnFailure" : "Never"
            spec.updateEach("containers") { $0["image"] = image }
        }
        var spec: JSON = ["template": template, "backoffLimit": 2]
        spec["completions"] = .integer(Int64(1 + random.below(3)))
        spec["parallelism"] = .integer(Int64(1 + random.below(2)))
        if random.chance(1, in: 2) { spec["completionMode"] = "Indexed" }
        if hasDeadline { spec["activeDeadlineSeconds"] = 90 }
        if random.chance(1, in: 4) { spec["ttlSecondsAfterFinished"] = 20 }
        return spec
    }

    /// With a small edit, of which several may meet in one field or list.
    static func configured(_ object: Object, _ random: inout SeededRandom) -> Object {
        var changed: Object = object
        let key: String = random.pick(["A", "B", "C"])
        let value: JSON? = random.chance(1, in: 5) ? nil : .string("\(random.below(1_000))")
        guard object.kind != .configMap else {
            changed.json.set(value, at: "data", key)
            return changed
        }
        switch random.below(object.spec["volumeClaimTemplates"] == nil ? 4 : 7) {
        case 0: changed.setLabel(key, value?.stringValue)
        case 1, 2, 3: setVariable(key, value, in: &changed)
        case 4:
            let policy: JSON = random.chance(2, in: 3) ? "Delete" : "Retain"
            let moment: String = random.pick(["whenDeleted", "whenScaled"])
            changed.spec.set(policy, at: "persistentVolumeClaimRetentionPolicy", moment)
        default: changed.spec["replicas"] = .integer(Int64(1 + random.below(4)))
        }
        return changed
    }

    /// Nil removes it.
    static func setVariable(_ key: String, _ value: JSON?, in workload: inout Object) {
        var pod: JSON = workload.spec.path("template", "spec") ?? [:]
        pod.updateEach("containers") { container in
            var items: [JSON] = container["env"]?.elements ?? []
            let index: Int? = items.firstIndex { $0["name"]?.stringValue == key }
            if let index { items.remove(at: index) }
            if let value {
                items.insert(["name": .string(key), "value": value], at: index ?? items.count)
            }
            container["env"] = .array(items)
        }
        workload.spec.set(pod, at: "template", "spec")
    }

    /// A StatefulSet whose claims go with it, and with its members.
    static func database(_ random: inout SeededRandom) -> Object {
        var spec: JSON = ["selector": ["matchLabels": ["app": "db"]], "serviceName": "front"]
        spec["template"] = template(app: "db", image: "server:1", cpu: "10m", &random)
        spec["volumeClaimTemplates"] = claimTemplates
        spec["persistentVolumeClaimRetentionPolicy"] = [
            "whenDeleted": "Delete", "whenScaled": "Delete",
        ]
        return object(.statefulSet, "default", "db", spec: spec)
    }

    static func service(in namespace: String) -> Object {
        object(
            .service, namespace, "front",
            spec: ["selector": ["role": "front"], "ports": [["port": 80]]])
    }

    static func policy(in namespace: String, _ random: inout SeededRandom) -> Object {
        let roles: [JSON] = ["front", "back"]
        var peer: JSON = ["podSelector": ["matchLabels": ["role": random.pick(roles)]]]
        if random.chance(1, in: 3) {
            peer["namespaceSelector"] = ["matchLabels": ["kubernetes.io/metadata.name": "default"]]
        }
        var rule: JSON = random.chance(1, in: 2) ? ["ports": [["port": 80]]] : [:]
        var spec: JSON = ["podSelector": ["matchLabels": ["role": random.pick(roles)]]]
        let isEgress: Bool = random.chance(1, in: 3)
        rule[isEgress ? "to" : "from"] = [peer]
        spec[isEgress ? "egress" : "ingress"] = [rule]
        spec["policyTypes"] = [isEgress ? "Egress" : "Ingress"]
        return object(.networkPolicy, namespace, isEgress ? "out" : "in", spec: spec)
    }
}
