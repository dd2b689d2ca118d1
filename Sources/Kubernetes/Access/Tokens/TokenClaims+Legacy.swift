import Basics
import Documents
import Kinds
import Objects
import Views

extension TokenClaims {
    /// The claims of a token that Kubernetes has put into a Secret. Martlet issues none of this
    /// form, but accepts those of a cluster that has moved in with its key.
    init?(legacy json: JSON, token: String) {
        func claim(_ name: String) -> String? {
            json["kubernetes.io/serviceaccount/" + name]?.stringValue
        }
        // Untyped: a token is not an object.
        guard json["iss"] == "kubernetes/serviceaccount", let namespace = claim("namespace"),
            let name = claim("service-account.name"), let uid = claim("service-account.uid"),
            let secret = claim("secret.name")
        else { return nil }

        var account = CoreV1.ServiceAccount()
        (account.metadata.namespace, account.metadata.name) = (namespace, name)
        account.metadata.uid = uid
        self.init(
            account: Object(kind: .serviceAccount, json: account.json), id: "",
            now: WallTime(seconds: 0))
        refer(toSecret: secret, holding: token)
    }
}

extension TokenClaims.Reference {
    /// A token of the legacy form names no UID of its Secret. It ends when the Secret holds
    /// another, or when Kubernetes has marked it as unused for too long.
    func names(_ object: Object) -> Bool {
        guard isByContent else { return object.uid == uid }
        return CoreV1.Secret(object).data["token"] == uid
            && object.label("kubernetes.io/legacy-token-invalid-since") == nil
    }
}
