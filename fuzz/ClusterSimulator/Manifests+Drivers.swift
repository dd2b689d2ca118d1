import Basics
import Documents
import Kinds
import Objects
import Sandbox

/// What users apply only where the nodes have drivers.
extension Manifests {
    static var diskClass: Object {
        var disks: Object = object(.storageClass, "", "disks")
        disks.json["provisioner"] = .string(SimulatedDrivers.name)
        return disks
    }

    /// Gives most StatefulSets a disk in place of any local volume, and some other pods a device.
    static func addDriverParts(to workload: inout Object, _ random: inout SeededRandom) {
        guard var pod: JSON = workload.spec.path("template", "spec") else { return }
        if workload.kind == .statefulSet, random.chance(2, in: 3) {
            let claim: JSON = [
                "accessModes": ["ReadWriteOnce"], "storageClassName": .string(diskClass.name),
                "resources": ["requests": ["storage": "1Gi"]],
            ]
            workload.spec["volumeClaimTemplates"] = [["metadata": ["name": "disk"], "spec": claim]]
            pod.updateEach("containers") {
                $0["volumeMounts"] = [["name": "disk", "mountPath": "/d"]]
            }
        } else if random.chance(1, in: 3) {
            pod.updateEach("containers") {
                $0.set("1", at: "resources", "limits", SimulatedDrivers.resource)
            }
        }
        workload.spec.set(pod, at: "template", "spec")
    }

    /// What the driver's provisioner makes for a claim.
    static func disk(for claim: Object) -> Object {
        let name: String = "disk-" + claim.uid
        var spec: JSON = ["accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"]]
        spec["storageClassName"] = .string(diskClass.name)
        spec["csi"] = ["driver": .string(SimulatedDrivers.name), "volumeHandle": .string(name)]
        spec["claimRef"] = [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "uid": .string(claim.uid),
            "namespace": .string(claim.namespace), "name": .string(claim.name),
        ]
        return object(.persistentVolume, "", name, spec: spec)
    }

    /// A pod that must run at most once.
    static func task(on node: String, _ random: inout SeededRandom) -> Object {
        var spec: JSON = ["nodeName": .string(node), "restartPolicy": "Never"]
        spec["containers"] = [["name": "main", "image": "task:1"]]
        spec["automountServiceAccountToken"] = false
        var pod: Object = object(.pod, "default", "task-\(random.below(1_000_000))", spec: spec)
        pod.setLabel("role", "back")
        return pod
    }
}

extension Object {
    /// Of a pod.
    var usesDisk: Bool { spec["containers"]?[0]?["volumeMounts"] != nil }
    var usesDevice: Bool { spec["containers"]?[0]?.path("resources", "limits") != nil }
}
