import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Tokens
import Views

/// Deletes expired bootstrap tokens, and signs `kube-public/cluster-info` with the others.
///
/// The first token that may sign creates that ConfigMap and opens it to anonymous readers.
struct BootstrapTokenController: Reconciler {
    static let key: ObjectReference = ObjectReference(
        .configMap, namespace: "kube-public", name: "cluster-info")
    private static let signaturePrefix: String = "jws-kubeconfig-"
    private static let roleName: String = "martlet:cluster-info"
    /// Keeps the ConfigMap within the size of an object.
    private static let signaturesMax: Int = 5_000

    let component: String = "bootstrap-signer"
    private let authorityPEM: String
    private let server: String
    /// The names of the Secrets that may be tokens.
    private var secrets: Set<String> = []

    /// `server` is the URL that a new `cluster-info` names.
    init(authorityPEM: String, server: String) {
        self.authorityPEM = authorityPEM
        self.server = server
    }

    var observedKinds: [ResourceKind]? { [.secret, .configMap] }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let changed: ObjectReference = change.reference
        if changed == Self.key { dirty.mark(Self.key) }
        guard change.kind == .secret, changed.namespace == BootstrapToken.namespace,
            changed.name.hasPrefix(BootstrapToken.namePrefix)
        else { return }
        if change.new == nil { secrets.remove(changed.name) } else { secrets.insert(changed.name) }
        dirty.mark(changed)
        dirty.mark(Self.key)
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        if key == Self.key {
            do { try publish(&plan, &context) } catch { plan.fail(error.message) }
        } else if let secret = context.view[key], let expiry = BootstrapToken(secret)?.expiry {
            if context.now < expiry {
                plan.requeue(at: expiry, now: context.now)
            } else {
                plan.delete(secret, now: context.now)
            }
        }
        return plan
    }

    private func publish(_ plan: inout Plan, _ context: inout ReconcileContext) throws(APIError) {
        let stored: Object? = context.view[Self.key]
        var info = CoreV1.ConfigMap(stored?.json ?? ["metadata": ["name": "cluster-info"]])
        var data: [String: String] = info.data.filter { !$0.key.hasPrefix(Self.signaturePrefix) }
        let text: String = kubeconfig(replacing: data["kubeconfig"] ?? "")
        var signatures: Int = 0
        for name in secrets.sorted().prefix(Self.signaturesMax) {
            guard let secret = context.view.object(.secret, BootstrapToken.namespace, name),
                let token = BootstrapToken(secret),
                let signature = token.signature(of: text, now: context.now)
            else { continue }
            data[Self.signaturePrefix + token.id] = signature
            signatures += 1
        }
        if signatures > 0 { data["kubeconfig"] = text }
        guard data != info.data else { return }
        info.data = data
        if let stored {
            plan.update(stored, to: info.json)
        } else {
            try create(.configMap, info.json, &plan, &context)
        }
        if signatures > 0 { try openToAnonymous(&plan, &context) }
    }

    /// An administrator's choice of the server stays; the CA follows the cluster's.
    private func kubeconfig(replacing old: String) -> String {
        let authority: String = Base64.encode(authorityPEM.utf8)
        if old.contains(authority) { return old }
        let parsed: JSON? = try? YAML.parse(Bytes(old.utf8))
        // Untyped: a kubeconfig is not an object.
        let chosen: JSON? = parsed?["clusters"]?.elements.first?.path("cluster", "server")
        return """
            apiVersion: v1
            kind: Config
            clusters:
            - name: ""
              cluster:
                certificate-authority-data: \(authority)
                server: \(chosen?.stringValue ?? server)

            """
    }

    private func openToAnonymous(_ plan: inout Plan, _ context: inout ReconcileContext)
        throws(APIError)
    {
        let name: JSON = .string(Self.roleName)
        let group: JSON = "rbac.authorization.k8s.io"
        let rule: JSON = [
            "verbs": ["get"], "apiGroups": [""], "resources": ["configmaps"],
            "resourceNames": ["cluster-info"],
        ]
        let subject: JSON = ["apiGroup": group, "kind": "User", "name": "system:anonymous"]
        let role: JSON = ["apiGroup": group, "kind": "Role", "name": name]
        let wanted: [(ResourceKind, JSON)] = [
            (.role, ["rules": [rule]]), (.roleBinding, ["subjects": [subject], "roleRef": role]),
        ]
        for (kind, content) in wanted
        where context.view.object(kind, Self.key.namespace, Self.roleName) == nil {
            var json: JSON = content
            json["metadata"] = ["name": name]
            try create(kind, json, &plan, &context)
        }
    }

    private func create(
        _ kind: ResourceKind, _ content: JSON, _ plan: inout Plan,
        _ context: inout ReconcileContext
    ) throws(APIError) {
        var json: JSON = content
        json["apiVersion"] = .string(kind.apiVersion)
        json["kind"] = .string(kind.kind)
        plan.create(try context.make(kind, json, namespace: Self.key.namespace))
    }
}
