import Kinds
import Objects
import Pipeline

/// In the copy of a cluster, a new namespace is cut off for as long as `kube-system` is.
/// See docs/internals/formats/cut-off.md.
struct CopyNamespaces: MutatingAdmission {
    private static let label: String = "martlet.io/cut-off"

    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool { request.creates(.namespace) }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        var new = Object(kind: .namespace, json: request.object)
        guard new.label(Self.label) == nil,
            let system: Object = try await session.object(.namespace, name: "kube-system"),
            let scope: String = system.label(Self.label)
        else { return }
        new.setLabel(Self.label, scope)
        request.object = new.json
    }
}
