import Basics
import Documents
import Kinds
import Objects
import Views

/// Gives a new pod its ServiceAccount, the account's pull secrets, and a token volume.
struct ServiceAccountAdmission: MutatingAdmission {
    private static let mountPath = "/var/run/secrets/kubernetes.io/serviceaccount"
    private static let volumePrefix = "kube-api-access-"

    func handles(_ request: AdmissionRequest) -> Bool { request.creates(.pod) }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        var pod = CoreV1.Pod(request.object)
        // Nodes create mirror pods, and must not obtain tokens that way.
        if pod.metadata.annotations["kubernetes.io/config.mirror"] != nil { return }
        var spec: CoreV1.PodSpec = pod.spec
        if spec.serviceAccountName.isEmpty {
            spec.serviceAccountName = spec.serviceAccount.isEmpty ? "default" : spec.serviceAccount
        }
        let name: String = spec.serviceAccountName
        spec.serviceAccount = name
        let found = try await session.object(
            .serviceAccount, namespace: request.namespace, name: name)
        // A controller creates `default` shortly after the namespace; pods need not wait for it.
        if found == nil, name != "default" {
            throw request.forbidden(
                "error looking up service account \(request.namespace)/\(name): "
                    + "serviceaccount \"\(name)\" not found")
        }
        let account = CoreV1.ServiceAccount(found?.json ?? .null)
        if spec.imagePullSecrets.isEmpty { spec.imagePullSecrets = account.imagePullSecrets }
        if spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true {
            mountToken(&spec)
        }
        pod.spec = spec
        request.object = pod.json
    }

    private func mountToken(_ spec: inout CoreV1.PodSpec) {
        let existing: String? = spec.volumes.first { $0.name.hasPrefix(Self.volumePrefix) }?.name
        var random = SystemRandomNumberGenerator()
        var mount = CoreV1.VolumeMount()
        mount.name = existing ?? Self.volumePrefix + Names.suffix(using: &random)
        mount.readOnly = true
        mount.mountPath = Self.mountPath
        var isUsed = false
        spec.updateContainers { container in
            if container.volumeMounts.contains(where: { $0.mountPath == Self.mountPath }) { return }
            container.volumeMounts.append(mount)
            isUsed = true
        }
        guard isUsed, existing == nil else { return }
        var volume = CoreV1.Volume()
        volume.name = mount.name
        volume.projected = CoreV1.ProjectedVolumeSource(Self.projection)
        spec.volumes.append(volume)
    }

    private static let projection: JSON = {
        let token: JSON = ["serviceAccountToken": ["expirationSeconds": 3607, "path": "token"]]
        let item: JSON = ["key": "ca.crt", "path": "ca.crt"]
        let authority: JSON = ["configMap": ["name": "kube-root-ca.crt", "items": [item]]]
        let field: JSON = ["apiVersion": "v1", "fieldPath": "metadata.namespace"]
        let file: JSON = ["path": "namespace", "fieldRef": field]
        let namespace: JSON = ["downwardAPI": ["items": [file]]]
        return ["sources": [token, authority, namespace], "defaultMode": 420]
    }()
}
