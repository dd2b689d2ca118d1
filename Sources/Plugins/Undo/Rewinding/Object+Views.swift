import Documents
import Kinds
package import Objects
import Views

/// Typed views that write through to the object. The caller knows its kind.
extension Object {
    var asClaim: CoreV1.PersistentVolumeClaim {
        get { CoreV1.PersistentVolumeClaim(json) }
        set { json = newValue.json }
    }

    var asVolume: CoreV1.PersistentVolume {
        get { CoreV1.PersistentVolume(json) }
        set { json = newValue.json }
    }

    var asStatefulSet: AppsV1.StatefulSet {
        get { AppsV1.StatefulSet(json) }
        set { json = newValue.json }
    }

    var asService: CoreV1.Service {
        get { CoreV1.Service(json) }
        set { json = newValue.json }
    }

    var asPod: CoreV1.Pod {
        get { CoreV1.Pod(json) }
        set { json = newValue.json }
    }

    var meta: MetaV1.ObjectMeta {
        get { MetaV1.ObjectMeta(metadata) }
        set { metadata = newValue.json }
    }
}

extension Object {
    /// A pod or EndpointSlice that its controller keeps up by itself.
    var isDerived: Bool { (kind == .pod || kind == .endpointSlice) && controllerOwner != nil }
    var isStorage: Bool { kind == .persistentVolumeClaim || kind == .persistentVolume }
    /// Deleting it deletes what it contains or stands for.
    var holdsData: Bool { isStorage || kind == .namespace || kind == .customResourceDefinition }

    package var isAccountToken: Bool {
        kind == .secret && CoreV1.Secret(self).type == "kubernetes.io/service-account-token"
    }

    /// Nil unless it is a claim that names a volume.
    package var namedVolume: ObjectName? {
        guard kind == .persistentVolumeClaim, !asClaim.spec.volumeName.isEmpty else { return nil }
        return ObjectName(.persistentVolume, namespace: "", name: asClaim.spec.volumeName)
    }

    /// Nil unless it is a volume that names a claim. One that is only reserved has no UID.
    var namedClaim: (name: ObjectName, uid: String?)? {
        let claim = asVolume.spec.claimRef
        guard kind == .persistentVolume, claim.exists else { return nil }
        let name = ObjectName(.persistentVolumeClaim, namespace: claim.namespace, name: claim.name)
        return (name, claim.uid.isEmpty ? nil : claim.uid)
    }

    /// The claims that a pod names.
    package var claimNames: [String] {
        CoreV1.Pod(self).spec.volumes.compactMap { $0.persistentVolumeClaim.ifPresent?.claimName }
    }

    /// Whether a pod's author chose its node. Only then does the field have a manager.
    package var namesItsNode: Bool {
        // Untyped: a set of managed fields has no schema.
        meta.managedFields.contains {
            $0.subresource != "status" && $0.fieldsV1?.path("f:spec", "f:nodeName") != nil
        }
    }

    /// For any kind: workloads have their template where a StatefulSet has it.
    package var hasPodTemplate: Bool { asStatefulSet.spec.template.exists }

    /// Whether a pod or a Job has ended.
    package var hasFinished: Bool {
        if kind == .pod { return ["Succeeded", "Failed"].contains(asPod.status.phase) }
        return kind == .job && (hasCondition("Complete") || hasCondition("Failed"))
    }

    /// For any kind: all have their conditions where a Node has them.
    func hasCondition(_ type: String) -> Bool {
        CoreV1.Node(self).status.conditions.contains { $0.type == type && $0.status == "True" }
    }
}
