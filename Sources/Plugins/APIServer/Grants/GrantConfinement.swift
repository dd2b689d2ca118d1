import Admission
import Kinds
import Objects
import Pipeline
import Rewinding

/// Keeps the grant of a role that can make pods from amounting to root on a node.
struct GrantConfinement {
    /// The namespaces that must get a level in the commit of the grant.
    private(set) var unlabelled: [(namespace: Object, level: String)] = []
    private(set) var notes: [String] = []

    private let role: String
    private let defaults: PodSecurityDefaults
    private let session: AdmissionSession
    private let accounts: AccountPowers

    /// Throws if no level would confine the role. A missing role or namespace is left to others.
    init(_ wanted: GrantRequest, _ defaults: PodSecurityDefaults, _ session: AdmissionSession)
        async throws(APIError)
    {
        self.defaults = defaults
        let clusterRoles: [Object] = try await session.list(.clusterRole)
        (role, self.session) = (wanted.role, session)
        accounts = AccountPowers(
            bindings: try await session.list(.clusterRoleBinding) + session.list(.roleBinding),
            clusterRoles: clusterRoles, roles: try await session.list(.role),
            namespaces: try await session.list(.namespace), granted: wanted.namespaces)
        let shared: Object? = clusterRoles.first { $0.name == wanted.role }
        if wanted.namespaces.isEmpty, let shared {
            let powers = RolePowers(shared, among: clusterRoles)
            guard powers.makesPods, !powers.isUnlimited else { return }
            throw .badRequest(
                "in the whole cluster, the role \(wanted.role) amounts to root on the nodes, "
                    + "because it can make pods in namespaces without a Pod Security level; name "
                    + "the namespaces with -n, or grant cluster-admin")
        }
        for name in wanted.namespaces {
            let own: Object? = try await session.object(.role, namespace: name, name: wanted.role)
            guard let granted: Object = shared ?? own,
                let namespace: Object = try await session.object(.namespace, name: name)
            else { continue }
            try await confine(RolePowers(granted, among: clusterRoles), in: namespace)
        }
    }

    private mutating func confine(_ powers: RolePowers, in namespace: Object) async throws(APIError)
    {
        guard powers.makesPods else { return }
        let (name, level): (String, String?) = (
            namespace.name, namespace.label(BaselineLevel.label)
        )
        guard level != "privileged" else {
            return notes.append(
                "the namespace \(name) has the Pod Security level privileged, so the role \(role) "
                    + "amounts to root on its nodes")
        }
        if let reason: String = try await escape(from: name, powers, isLabelled: level != nil) {
            throw .badRequest(
                "in the namespace \(name), the role \(role) would amount to root on a node: "
                    + "\(reason); to accept that, label the namespace "
                    + "\(BaselineLevel.label)=privileged")
        }
        guard level == nil else { return }
        let chosen: String = defaults.confiningLevel(of: name)
        unlabelled.append((namespace, chosen))
        notes.append(
            "the namespace \(name) now has the Pod Security level \(chosen), so its "
                + "pods cannot take over a node")
    }

    /// How the role would get past the level `baseline`; nil if no way is known.
    private func escape(from namespace: String, _ powers: RolePowers, isLabelled: Bool)
        async throws(APIError) -> String?
    {
        if powers.changesLevel {
            return "it can remove the Pod Security level, which the roles edit and admin cannot"
        }
        if namespace == "kube-system" { return "its Secrets let new nodes join the cluster" }
        // A new level would also keep these workloads from replacing their pods.
        for kind in [ResourceKind.pod] + (isLabelled ? [] : BaselineLevel.workloads) {
            for object in try await session.listing(kind, namespace: namespace)
            where !object.hasFinished && (kind == .pod || object.controllerOwner == nil) {
                guard let faults: String = BaselineLevel.violation(by: object) else { continue }
                return "\(ObjectName(object)) violates \(faults)"
            }
        }
        return accounts.escape(from: namespace)
    }
}
