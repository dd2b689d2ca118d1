import Basics
import Documents
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Gives a new pod its ServiceAccount, the account's pull secrets, and a token volume.
struct ServiceAccountAdmission: MutatingAdmission {
    private static let mountPath = "/var/run/secrets/kubernetes.io/serviceaccount"
    private static let volumePrefix = "kube-api-access-"
    private static let mount: JSON = [
        "name": "", "readOnly": true, "mountPath": .string(mountPath),
    ]
    private static let volume: JSON = ["name": "", "projected": PodAdditions.tokenProjection]

    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool { request.creates(.pod) }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        // Nodes create mirror pods, and must not obtain tokens that way.
        if request.isMirrorPod { return try SecretReferences.checkMirrorPod(request) }
        var name: String = request.podSpec.serviceAccountName
        if name.isEmpty { name = request.podSpec.serviceAccount }
        if name.isEmpty { name = "default" }
        let found: Object? = try await session.settings(
            .serviceAccount, namespace: request.namespace, name: name
        ).first
        // A controller creates `default` shortly after the namespace; pods need not wait for it.
        if found == nil, name != "default" {
            throw request.forbidden(
                "error looking up service account \(request.namespace)/\(name): "
                    + "serviceaccount \"\(name)\" not found")
        }
        let account = CoreV1.ServiceAccount(found?.json ?? .null)
        request.updatePodSpec { spec in
            spec.serviceAccountName = name
            spec.serviceAccount = name
            if spec.imagePullSecrets.isEmpty { spec.imagePullSecrets = account.imagePullSecrets }
            if spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true {
                mountToken(&spec, BufferedRandom(session.cache))
            }
        }
    }

    private func mountToken(_ spec: inout CoreV1.PodSpec, _ random: BufferedRandom) {
        let existing: String? = spec.volumes.first { $0.name.hasPrefix(Self.volumePrefix) }?.name
        var random: BufferedRandom = random
        let name: JSON = .string(existing ?? Self.volumePrefix + Names.suffix(using: &random))
        var mount: JSON = Self.mount
        mount["name"] = name
        var isUsed = false
        spec.updateContainers { container in
            if container.volumeMounts.contains(where: { $0.mountPath == Self.mountPath }) { return }
            container.volumeMounts.append(CoreV1.VolumeMount(mount))
            isUsed = true
        }
        guard isUsed, existing == nil else { return }
        var volume: JSON = Self.volume
        volume["name"] = name
        spec.volumes.append(CoreV1.Volume(volume))
    }
}
