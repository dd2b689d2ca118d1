import Basics
import Documents
import Kinds
import Objects
import Views

/// Gives a new pod its ServiceAccount and the account's pull secrets.
struct ServiceAccountAdmission: MutatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool { request.creates(.pod) }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        var pod = CoreV1.Pod(request.object)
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
        pod.spec = spec
        request.object = pod.json
    }
}
