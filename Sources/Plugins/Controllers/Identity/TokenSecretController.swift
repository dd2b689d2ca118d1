import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Tokens
import Views

/// Fills Secrets of type `kubernetes.io/service-account-token` with a token that is valid as long
/// as the Secret exists, and deletes them with their ServiceAccount.
struct TokenSecretController: Reconciler {
    static let type: String = "kubernetes.io/service-account-token"
    private static let nameKey = "kubernetes.io/service-account.name"
    private static let uidKey = "kubernetes.io/service-account.uid"

    let component = "serviceaccount-token-controller"
    private let tokenKey: TokenKey
    /// These signed tokens before a rotation.
    private let earlierKeys: [TokenKey]
    private let authorityPEM: String
    /// The token Secrets, by namespace.
    private var secrets: [String: Set<ObjectReference>] = [:]

    init(tokenKey: TokenKey, earlierKeys: [TokenKey] = [], authorityPEM: String) {
        self.earlierKeys = earlierKeys
        self.tokenKey = tokenKey
        self.authorityPEM = authorityPEM
    }

    var observedKinds: [ResourceKind]? { [.serviceAccount, .secret] }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .serviceAccount || change.kind == .secret else { return }
        let reference: ObjectReference = change.reference
        if change.kind == .serviceAccount {
            for secret in secrets[reference.namespace]?.sorted() ?? [] { dirty.mark(secret) }
        } else if let new = change.new, CoreV1.Secret(new).type == Self.type {
            secrets[reference.namespace, default: []].insert(reference)
            dirty.mark(reference)
        } else {
            secrets[reference.namespace]?.remove(reference)
            if secrets[reference.namespace]?.isEmpty == true { secrets[reference.namespace] = nil }
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object = context.view[key], CoreV1.Secret(object).type == Self.type,
            let name = object.annotation(Self.nameKey)
        else { return plan }
        var secret = CoreV1.Secret(object)
        let account: Object? = context.view.object(.serviceAccount, key.namespace, name)
        if let token = secret.data["token"], !token.isEmpty {
            // A token that came from elsewhere is the user's data.
            let text = String(decoding: (try? Base64.decode(token).get()) ?? [], as: UTF8.self)
            guard ([tokenKey] + earlierKeys).contains(where: { $0.hasSigned(text) }) else {
                return plan
            }
            let authority: String = Base64.encode(authorityPEM.utf8)
            if let uid = object.annotation(Self.uidKey)?.ifPresent, uid != account?.uid {
                plan.delete(object, now: context.now)
                if account == nil {
                    plan.requireAbsent(
                        ObjectReference(.serviceAccount, namespace: key.namespace, name: name))
                }
            } else if secret.data["ca.crt"] != authority, secret.immutable != true {
                secret.data["ca.crt"] = authority
                plan.update(object, to: secret.json)
            }
            return plan
        }
        guard let account else { return plan }
        var claims = TokenClaims(account: account, id: context.uid(), now: context.now)
        claims.refer(to: object)
        do {
            secret.data["token"] = Base64.encode(try tokenKey.sign(claims).utf8)
            secret.data["ca.crt"] = Base64.encode(authorityPEM.utf8)
            secret.data["namespace"] = Base64.encode(key.namespace.utf8)
            secret.metadata.annotations[Self.uidKey] = account.uid
            plan.update(object, to: secret.json)
        } catch {
            plan.fail(error.message)
        }
        return plan
    }
}
