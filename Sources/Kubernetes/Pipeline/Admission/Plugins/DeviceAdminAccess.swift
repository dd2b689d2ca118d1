import Documents
import Kinds
import Objects
import Pipeline
import Views

/// `adminAccess` reaches devices that others use, so the namespace must allow it by a label.
struct DeviceAdminAccess: ValidatingAdmission {
    private static let label: String = "resource.kubernetes.io/admin-access"

    func handles(_ request: AdmissionRequest) -> Bool {
        request.creates(.resourceClaimTemplate)
            || (request.kind == .resourceClaim && request.operation != .delete)
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        guard let path: String = newUse(in: request) else { return }
        let namespace: Object? = try await session.object(.namespace, name: request.namespace)
        guard namespace?.label(Self.label) != "true" else { return }
        let reason: String =
            "admin access to devices requires the `\(Self.label): true` label on the containing "
            + "namespace"
        throw .invalid(request.kind, request.name, [.forbidden(path, reason)])
    }

    /// The path of the first `adminAccess` that the write asks for or allocates.
    private func newUse(in request: AdmissionRequest) -> String? {
        let new = Object(kind: request.kind, json: request.object)
        if let old: Object = request.old {
            guard DeviceClaims.results(of: old).isEmpty else { return nil }
            return DeviceClaims.allocation(of: new).devices.results
                .firstIndex { $0.adminAccess == true }
                .map { "status.allocation.devices.results[\($0)].adminAccess" }
        }
        let isTemplate: Bool = request.kind == .resourceClaimTemplate
        let spec =
            isTemplate
            ? ResourceV1.ResourceClaimTemplate(new).spec.spec : ResourceV1.ResourceClaim(new).spec
        return spec.devices.requests.firstIndex { $0.exactly.adminAccess == true }
            .map { "\(isTemplate ? "spec.spec" : "spec").devices.requests[\($0)].adminAccess" }
    }
}
