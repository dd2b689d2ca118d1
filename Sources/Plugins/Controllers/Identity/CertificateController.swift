import Basics
import Documents
import Identity
import Kinds
import Objects
import PKI
import RBAC
import Reconciling
import Views

/// Approves the CertificateSigningRequests of nodes, signs approved ones, and deletes old ones.
struct CertificateController: Reconciler {
    private typealias Request = CertificatesV1.CertificateSigningRequest

    private static let lifetimeSecondsMax: Int64 = 365 * 86_400
    private static let keepFinishedSeconds: Int64 = 3600
    private static let keepPendingSeconds: Int64 = 86_400

    let component = "certificate-controller"
    private let authority: CertificateAuthority
    /// Of the cluster scope only.
    private var policy: RBACPolicy = RBACPolicy()

    init(authority: CertificateAuthority) { self.authority = authority }

    var observedKinds: [ResourceKind]? {
        [.certificateSigningRequest, .clusterRole, .clusterRoleBinding]
    }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .certificateSigningRequest { dirty.mark(change.reference) }
        guard change.kind == .clusterRoleBinding || change.kind == .clusterRole else { return }
        policy.replace(change.old, with: change.new)
        for object in view.all(.certificateSigningRequest)
        where Request(object).status.conditions.isEmpty {
            dirty.mark(object)
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object = context.view[key] else { return plan }
        var request = Request(object)
        let types: Set<String> = Set(request.status.conditions.map(\.type))
        let isFinished =
            !request.status.certificate.isEmpty || !types.isDisjoint(with: ["Denied", "Failed"])
        let decided: WallTime? = request.status.conditions.compactMap(\.lastUpdateTime).max()
        let end: WallTime = (decided ?? object.creationTimestamp ?? context.now)
            .adding(seconds: isFinished ? Self.keepFinishedSeconds : Self.keepPendingSeconds)
        guard context.now < end else {
            plan.delete(object, now: context.now)
            return plan
        }
        plan.requeue(at: end, now: context.now)
        guard !isFinished, let signer = CertificateSigner(rawValue: request.spec.signerName),
            let pem = try? Base64.decode(request.spec.request).get(),
            let parsed = try? SigningRequest(pem: pem)
        else { return plan }
        let objection: String? = signer.objection(to: parsed, usages: request.spec.usages)
        if !types.contains("Approved") {
            guard signer == .nodeClient, objection == nil,
                let reason = approval(request.spec, parsed, context.view)
            else { return plan }
            add("Approved", "AutoApproved", reason, to: &request, now: context.now)
        } else if let objection {
            add("Failed", "SignerValidationFailure", objection, to: &request, now: context.now)
        } else {
            do {
                let certificate: String = try authority.sign(
                    parsed, isServer: signer == .nodeServing,
                    enciphersKeys: request.spec.usages.contains("key encipherment"),
                    seconds: min(
                        max(request.spec.expirationSeconds ?? .max, 600), Self.lifetimeSecondsMax),
                    now: context.now)
                request.status.certificate = Base64.encode(certificate.utf8)
            } catch {
                plan.fail("signing: \(error)")
            }
        }
        plan.update(object, to: request.json)
        return plan
    }

    /// Why the requester may have a node's client certificate without an administrator.
    private func approval(
        _ spec: CertificatesV1.CertificateSigningRequestSpec, _ parsed: SigningRequest,
        _ view: ClusterView
    ) -> String? {
        // The new certificate would lack the group by which a removed host is refused.
        if spec.groups.contains(where: { $0.hasPrefix("martlet:host:") }) { return nil }
        let user = UserInfo(name: spec.username, groups: spec.groups)
        let kind: ResourceKind = .certificateSigningRequest
        var access = AccessRequest(
            verb: "create", group: kind.group, resource: kind.plural, subresource: "nodeclient")
        // A token for new kubelets must not take over the node of one of Martlet's agents.
        let node: Object? = UserInfo(name: parsed.commonName, groups: parsed.organizations).nodeName
            .flatMap { view.object(.node, "", $0) }
        let version: String? = node.map { CoreV1.Node($0).status.nodeInfo.kubeletVersion }
        if version?.hasSuffix("+martlet") != true,
            let reason = policy.reason(allowing: user, access)
        {
            return reason
        }
        access.subresource = "selfnodeclient"
        return user.name == parsed.commonName ? policy.reason(allowing: user, access) : nil
    }

    private func add(
        _ type: String, _ reason: String, _ message: String, to request: inout Request,
        now: WallTime
    ) {
        var condition = CertificatesV1.CertificateSigningRequestCondition()
        condition.type = type
        condition.status = "True"
        condition.reason = reason
        condition.message = message
        condition.lastUpdateTime = now
        condition.lastTransitionTime = now
        request.status.conditions.append(condition)
    }
}
