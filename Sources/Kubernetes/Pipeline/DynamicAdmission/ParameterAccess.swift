import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Views

/// A policy can reveal its parameters in messages, so its author must be allowed to read them.
struct ParameterAccess: ValidatingAdmission {
    private static let policyKinds: [ResourceKind: ResourceKind] = [
        .validatingAdmissionPolicyBinding: .validatingAdmissionPolicy,
        .mutatingAdmissionPolicyBinding: .mutatingAdmissionPolicy,
    ]

    let authorizer: any Authorizer

    func handles(_ request: AdmissionRequest) -> Bool {
        Configuration.kinds.contains(request.kind) && request.writes(request.kind)
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        func parameters(_ spec: JSON) -> (JSON, JSON, String) {
            let binding = PolicyBinding.Spec(spec)
            return (Policy.Spec(spec).paramKind.json, binding.paramRef.json, binding.policyName)
        }
        let spec: JSON = AnyKind(request.object).spec ?? .null
        if parameters(spec) == parameters(request.old?.spec ?? .null) { return }
        var access = AccessRequest(verb: "get", group: "*", resource: "*")
        var policy: JSON? = spec
        if let policyKind: ResourceKind = Self.policyKinds[request.kind] {
            let binding = PolicyBinding.Spec(spec)
            guard binding.paramRef.exists else { return }
            access.namespace = binding.paramRef.namespace
            access.name = binding.paramRef.name
            policy = try await session.object(policyKind, name: binding.policyName)?.spec
        } else if !Policy.Spec(spec).paramKind.exists {
            return
        }
        let named: AdmissionRegistrationV1.ParamKind = Policy.Spec(policy ?? .null).paramKind
        if let kind: ResourceKind = Kinds.find(apiVersion: named.apiVersion, kind: named.kind) {
            access.group = kind.group
            access.resource = kind.plural
        }
        try await authorizer.require(request.user, access)
    }
}
