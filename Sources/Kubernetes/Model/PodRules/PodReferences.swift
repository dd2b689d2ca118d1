import Documents
public import Objects
import Views

/// The objects that a pod names in its namespace. They decide what its node may read.
public enum PodReferences {
    /// The names for one resource, such as `secrets`. A mirror pod never runs, so it has none.
    public static func names(of resource: String, in pod: Object) -> [String] {
        guard StaticPod.mirrored(by: pod) == nil else { return [] }
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let names: [String]
        switch resource {
        case "serviceaccounts": names = [spec.serviceAccountName]
        case "secrets": names = secrets(spec)
        case "configmaps": names = configMaps(spec)
        case "persistentvolumeclaims":
            names = spec.volumes.map {
                $0.ephemeral.exists ? "\(pod.name)-\($0.name)" : $0.persistentVolumeClaim.claimName
            }
        case "resourceclaims":
            let status = CoreV1.Pod(pod).status
            names =
                spec.resourceClaims.compactMap(\.resourceClaimName)
                + status.resourceClaimStatuses.compactMap(\.resourceClaimName)
                + [status.extendedResourceClaimStatus.resourceClaimName]
        default: names = []
        }
        return names.filter { !$0.isEmpty }
    }

    private static func secrets(_ spec: CoreV1.PodSpec) -> [String] {
        var names: [String] = spec.imagePullSecrets.map(\.name)
        for container in spec.containersOfAllTypes {
            names += container.envFrom.map(\.secretRef.name)
            names += container.env.map(\.valueFrom.secretKeyRef.name)
        }
        for volume in spec.volumes {
            names.append(volume.secret.secretName)
            names.append(volume.csi.nodePublishSecretRef.name)
            names += volume.projected.sources.map(\.secret.name)
        }
        return names
    }

    private static func configMaps(_ spec: CoreV1.PodSpec) -> [String] {
        var names: [String] = []
        for container in spec.containersOfAllTypes {
            names += container.envFrom.map(\.configMapRef.name)
            names += container.env.map(\.valueFrom.configMapKeyRef.name)
        }
        for volume in spec.volumes {
            names.append(volume.configMap.name)
            names += volume.projected.sources.map(\.configMap.name)
        }
        return names
    }
}
