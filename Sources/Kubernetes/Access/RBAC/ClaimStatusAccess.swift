import Documents
import Identity
import Kinds
import Objects
import Pipeline

/// Each part of a ResourceClaim's status needs its own permission, so that a driver can neither
/// allocate devices nor speak for another driver.
struct ClaimStatusAccess: ValidatingAdmission {
    let authorizer: ClusterAuthorizer

    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .resourceClaim && request.subresource == .status
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        let (old, new): (JSON, JSON) = (
            request.old?.status ?? .null, request.object["status"] ?? .null
        )
        let verb: String = request.options.authorized?.verb ?? "update"
        var access = AccessRequest(
            verb: verb, group: request.kind.group, resource: request.kind.plural,
            subresource: "binding")
        if old["allocation"] != new["allocation"]
            || old["reservedFor"]?.elements ?? [] != new["reservedFor"]?.elements ?? []
        {
            try await require(access, verbs: [verb], for: "status.allocation", request)
        }
        guard let allocation: JSON = new["allocation"] else { return }
        let scopes: [String] =
            Self.isOnNode(of: allocation, request.user)
            ? ["associated-node", "arbitrary-node"] : ["arbitrary-node"]
        let changed: Set<JSON> = Set(old["devices"]?.elements ?? [])
            .symmetricDifference(new["devices"]?.elements ?? [])
        (access.subresource, access.namespace) = ("driver", request.namespace)
        for driver in Set(changed.map { $0["driver"]?.stringValue ?? "" }).sorted() {
            access.name = driver
            try await require(
                access, verbs: scopes.map { "\($0):\(verb)" }, for: "status.devices", request)
        }
    }

    /// One of the verbs suffices.
    private func require(
        _ given: AccessRequest, verbs: [String], for path: String, _ request: AdmissionRequest
    ) async throws(APIError) {
        var access: AccessRequest = given
        for verb in verbs.reversed() {
            access.verb = verb
            if try await authorizer.allows(request.user, access) { return }
        }
        let reason: String = access.refusal(request.user).message
        throw .invalid(request.kind, request.name, [.forbidden(path, reason)])
    }

    /// Whether the user is a pod on the only node that can use the allocation.
    private static func isOnNode(of allocation: JSON, _ user: UserInfo) -> Bool {
        guard user.serviceAccount != nil,
            let nodes = user.extra["authentication.kubernetes.io/node-name"], nodes.count == 1
        else { return false }
        let name: JSON = ["key": "metadata.name", "operator": "In", "values": [.string(nodes[0])]]
        return allocation.path("nodeSelector", "nodeSelectorTerms") == [["matchFields": [name]]]
    }
}
