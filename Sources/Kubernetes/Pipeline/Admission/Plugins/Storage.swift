import Documents
import Kinds
import Objects
import Pipeline
import Views

/// Adds the finalizer that keeps a volume, claim or attributes class while it is in use.
struct StorageProtection: MutatingAdmission {
    private func finalizer(for request: AdmissionRequest) -> String? {
        if request.creates(.persistentVolumeClaim) { return "kubernetes.io/pvc-protection" }
        if request.creates(.persistentVolume) { return "kubernetes.io/pv-protection" }
        return request.creates(.volumeAttributesClass) ? "kubernetes.io/vac-protection" : nil
    }

    func handles(_ request: AdmissionRequest) -> Bool { finalizer(for: request) != nil }

    func mutate(_ request: inout AdmissionRequest, _ session: AdmissionSession) {
        guard let finalizer: String = finalizer(for: request) else { return }
        var object = Object(kind: request.kind, json: request.object)
        if !object.finalizers.contains(finalizer) { object.finalizers.append(finalizer) }
        request.object = object.json
    }
}

/// A claim grows only if its StorageClass allows expansion.
struct ClaimResize: ValidatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool { request.writes(.persistentVolumeClaim) }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        let claim = CoreV1.PersistentVolumeClaim(request.object)
        guard let old = request.old,
            claim.requestedSize > CoreV1.PersistentVolumeClaim(old).requestedSize
        else { return }
        guard let name = claim.storageClassForAdmission?.ifPresent,
            let found = try await session.object(.storageClass, name: name),
            StorageV1.StorageClass(found).allowVolumeExpansion == true
        else {
            throw request.forbidden(
                "the claim's StorageClass does not allow volume expansion; only dynamically"
                    + " provisioned pvc can be resized, and only if it does")
        }
    }
}
