import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Views

/// Each part of a ResourceClaim's status needs its own permission, so that a driver can neither
/// allocate devices nor speak for another driver.
struct ClaimStatusAccess: ValidatingAdmission {
    let authorizer: ClusterAuthorizer

    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .resourceClaim && request.subresource == .status
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        let old = ResourceV1.ResourceClaim(request.old?.json ?? .null).status
        let new = ResourceV1.ResourceClaim(request.object).status
        let verb: String = request.options.authorized?.verb ?? "update"
        var access = AccessRequest(
            verb: verb, group: request.kind.group, resource: request.kind.plural,
            subresource: "binding")
        if old.allocation.json != new.allocation.json
            || old.reservedFor.map(\.json) != new.reservedFor.map(\.json)
        {
            try await require(access, verbs: [verb], for: "status.allocation", request)
        }
        guard let allocation = new.allocation.ifPresent else { return }
        let scopes: [String] =
            Self.isOnNode(of: allocation, request.user)
            ? ["associated-node", "arbitrary-node"] : ["arbitrary-node"]
        let changed = Set(old.devices.map(\.json)).symmetricDifference(new.devices.map(\.json))
        (access.subresource, access.namespace) = ("driver", request.namespace)
        for driver in Set(changed.map { ResourceV1.AllocatedDeviceStatus($0).driver }).sorted() {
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
    private static func isOnNode(of allocation: ResourceV1.AllocationResult, _ user: UserInfo)
        -> Bool
    {
        guard user.serviceAccount != nil,
            let nodes = user.extra["authentication.kubernetes.io/node-name"], nodes.count == 1
        else { return false }
        var name = CoreV1.NodeSelectorRequirement()
        name.key = "metadata.name"
        name.operator = "In"
        name.values = nodes
        var term = CoreV1.NodeSelectorTerm()
        term.matchFields = [name]
        return allocation.nodeSelector.nodeSelectorTerms.map(\.json) == [term.json]
    }
}
