import Documents
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Limits the Secrets that a pod refers to: none for a mirror pod, and those that its
/// ServiceAccount lists if that has the annotation `kubernetes.io/enforce-mountable-secrets`.
struct SecretReferences: ValidatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool {
        request.creates(.pod) || request.subresource == .ephemeralContainers
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        if request.isMirrorPod { return try Self.checkMirrorPod(request) }
        let spec: CoreV1.PodSpec = request.podSpec
        let name: String = spec.serviceAccountName
        guard !name.isEmpty,
            let found: Object = try await session.settings(
                .serviceAccount, namespace: request.namespace, name: name
            ).first,
            let flag: String = found.annotation("kubernetes.io/enforce-mountable-secrets"),
            ["1", "t", "T", "true", "True", "TRUE"].contains(flag)
        else { return }
        let account = CoreV1.ServiceAccount(found)
        func require(_ used: [String], among listed: [String], _ field: String) throws(APIError) {
            let allowed: Set<String> = Set(listed)
            for secret in used where !secret.isEmpty && !allowed.contains(secret) {
                throw request.forbidden(
                    "secret \"\(secret)\" is not allowed because service account \(name) does "
                        + "not reference it in \(field)")
            }
        }
        let mountable: [String] = account.secrets.map(\.name)
        guard request.operation == .create else {
            let added = spec.ephemeralContainers.map { CoreV1.Container($0.json) }
            return try require(Self.secrets(inEnvironmentOf: added), among: mountable, "secrets")
        }
        let mounted: [String] = spec.volumes.map(\.secret.secretName)
        let read: [String] = Self.secrets(inEnvironmentOf: spec.allContainers)
        try require(mounted + read, among: mountable, "secrets")
        try require(
            spec.imagePullSecrets.map(\.name), among: account.imagePullSecrets.map(\.name),
            "imagePullSecrets")
    }

    static func checkMirrorPod(_ request: AdmissionRequest) throws(APIError) {
        let spec: CoreV1.PodSpec = request.podSpec
        guard spec.serviceAccountName.isEmpty else {
            throw request.forbidden("a mirror pod may not reference service accounts")
        }
        var names: [String] = spec.imagePullSecrets.map(\.name)
        names += secrets(inEnvironmentOf: spec.containersOfAllTypes)
        for volume in spec.volumes {
            names += volume.projected.sources.map(\.secret.name)
            names += [volume.secret.secretName, volume.csi.nodePublishSecretRef.name]
            // Untyped: the older types of volume have no views. All use one of these two fields.
            for source in volume.json.objectValue ?? JSONObject() {
                let references = [
                    source.value["secretName"], source.value.path("secretRef", "name"),
                ]
                names += references.compactMap { $0?.stringValue }
            }
        }
        guard names.allSatisfy(\.isEmpty) else {
            throw request.forbidden("a mirror pod may not reference secrets")
        }
        if spec.volumes.flatMap(\.projected.sources).contains(where: \.serviceAccountToken.exists) {
            throw request.forbidden("a mirror pod may not project service account tokens")
        }
    }

    private static func secrets(inEnvironmentOf containers: [CoreV1.Container]) -> [String] {
        containers.flatMap { container in
            container.envFrom.map(\.secretRef.name)
                + container.env.map(\.valueFrom.secretKeyRef.name)
        }
    }
}

extension AdmissionRequest {
    var isMirrorPod: Bool { StaticPod.mirrored(by: Object(kind: .pod, json: object)) != nil }
}
