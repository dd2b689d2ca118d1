import Basics
import Documents

/// The objects that one node writes, with the fields that an agent sets.
struct NodeDocuments: Sendable {
    let number: Int

    var name: String { "node-\(number)" }
    private var address: JSON { .string("10.1.\(number / 250).\(number % 250 + 1)") }
    private var podPrefix: String { "10.\(128 + number / 256).\(number % 256)" }

    func node(over stored: JSON?) -> JSON {
        let labels: JSON = [
            "kubernetes.io/hostname": .string(name), "kubernetes.io/os": "linux",
            "kubernetes.io/arch": "amd64",
            "topology.kubernetes.io/zone": .string("zone-\(number % 5)"),
        ]
        let range: JSON = .string("\(podPrefix).0/24")
        var node: JSON = stored ?? Self.object("v1", "Node", name)
        node.set(labels, at: "metadata", "labels")
        if stored == nil { node["spec"] = ["podCIDR": range, "podCIDRs": [range]] }
        let now: JSON = .string(WallTime.now().rfc3339)
        let since: JSON = node.path("metadata", "creationTimestamp") ?? now
        let types: [String] = ["MemoryPressure", "DiskPressure", "PIDPressure", "Ready"]
        let conditions: [JSON] = types.map { type in
            [
                "type": .string(type), "status": type == "Ready" ? "True" : "False",
                "lastHeartbeatTime": now, "lastTransitionTime": since, "reason": "Simulated",
                "message": "the simulated node is healthy",
            ]
        }
        let resources: JSON = ["cpu": "32", "memory": "128Gi", "pods": "110"]
        node["status"] = [
            "capacity": resources, "allocatable": resources, "conditions": .array(conditions),
            "addresses": [["type": "InternalIP", "address": address]],
            "nodeInfo": [
                "machineID": .string(Self.hexadecimal(words: 2)),
                "bootID": .string(Self.hexadecimal(words: 2)), "kubeletVersion": "v1.36.1",
                "operatingSystem": "linux", "architecture": "amd64",
            ],
        ]
        return node
    }

    /// The pod's status as Running at the slot's address, or without a slot as Pending.
    func status(of pod: JSON, slot: Int?) -> JSON {
        var status: JSON = pod["status"] ?? [:]
        let now: JSON = .string(WallTime.now().rfc3339)
        var conditions: [JSON] = (status["conditions"]?.elements ?? []).filter {
            $0["type"]?.stringValue == "PodScheduled"
        }
        for type in ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"] {
            conditions.append([
                "type": .string(type), "observedGeneration": 1, "lastTransitionTime": now,
                "status": slot != nil || type == "Initialized" ? "True" : "False",
            ])
        }
        status["conditions"] = .array(conditions)
        status["observedGeneration"] = 1
        status["hostIP"] = address
        status["hostIPs"] = [["ip": address]]
        status["startTime"] = status["startTime"] ?? now
        if let slot {
            let own: JSON = .string("\(podPrefix).\(slot % 250 + 2)")
            status["phase"] = "Running"
            status["podIP"] = own
            status["podIPs"] = [["ip": own]]
        }
        let containers: [JSON] = pod.path("spec", "containers")?.elements ?? []
        status["containerStatuses"] = .array(
            containers.map { Self.status(of: $0, startedAt: slot.map { _ in now }) })
        return status
    }

    private static let imageID: JSON = .string("sha256:" + hexadecimal(words: 4))

    private static func status(of container: JSON, startedAt: JSON?) -> JSON {
        let isRunning: JSON = .bool(startedAt != nil)
        var status: JSON = [
            "state": ["waiting": ["reason": "ContainerCreating"]], "lastState": [:],
            "ready": isRunning, "started": isRunning, "restartCount": 0, "imageID": imageID,
        ]
        for key in ["name", "image", "resources", "volumeMounts"] { status[key] = container[key] }
        if let startedAt {
            status["state"] = ["running": ["startedAt": startedAt]]
            status["containerID"] = .string("containerd://" + hexadecimal(words: 4))
        }
        return status
    }

    func tokenRequest(for pod: JSON) -> JSON {
        ["spec": ["expirationSeconds": 3607, "boundObjectRef": Self.reference(to: pod)]]
    }

    func event(_ reason: String, about pod: JSON) -> JSON {
        let namespace: JSON? = pod.path("metadata", "namespace")
        let subject: String = pod.path("metadata", "name")?.stringValue ?? ""
        var event: JSON = Self.object(
            "v1", "Event", "\(subject).\(Self.hexadecimal(words: 1))", in: namespace)
        event["involvedObject"] = Self.reference(to: pod)
        event.set(namespace, at: "involvedObject", "namespace")
        event["reason"] = .string(reason)
        event["message"] = .string("Container \(reason.lowercased())")
        event["source"] = ["component": "kubelet", "host": .string(name)]
        event["firstTimestamp"] = event.path("metadata", "creationTimestamp")
        event["lastTimestamp"] = event["firstTimestamp"]
        event["count"] = 1
        event["type"] = "Normal"
        return event
    }

    private static func reference(to pod: JSON) -> JSON {
        var reference: JSON = ["apiVersion": "v1", "kind": "Pod"]
        for key in ["name", "uid"] { reference[key] = pod.path("metadata", key) }
        return reference
    }

    private static func object(
        _ version: JSON, _ kind: JSON, _ name: String, in namespace: JSON? = nil
    ) -> JSON {
        var metadata: JSON = [
            "name": .string(name), "uid": .string(hexadecimal(words: 2)),
            "creationTimestamp": .string(WallTime.now().rfc3339),
        ]
        metadata["namespace"] = namespace
        return ["kind": kind, "apiVersion": version, "metadata": metadata]
    }

    private static func hexadecimal(words: Int) -> String {
        (0..<words).map { _ in String(UInt64.random(in: (1 << 60)...UInt64.max), radix: 16) }
            .joined()
    }
}
