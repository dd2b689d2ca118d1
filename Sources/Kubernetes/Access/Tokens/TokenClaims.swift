public import Basics
import Documents
import Identity
import Kinds
public import Objects

/// What a ServiceAccount token states, in the claims that Kubernetes uses. The token of an
/// `AccessGrant` has a claim of Martlet's in place of those about the account.
public struct TokenClaims: Sendable {
    /// The built-in issuer, which is also an audience of the API.
    public static let issuer = "https://kubernetes.default.svc.cluster.local"
    /// In order of precedence: the token of a pod also names its node, but is not bound to it.
    static let bindableKinds: [ResourceKind] = [.pod, .secret, .node]

    struct Reference: Sendable {
        let kind: ResourceKind
        let name: String
        let uid: String
        /// Whether `uid` is instead the token that the object, a Secret, must hold.
        var isByContent: Bool = false
    }

    var issuedBy: String = TokenClaims.issuer
    public var audiences: [String] = [issuer]
    /// In seconds since 1970; nil for a token that does not expire.
    public var expiry: Int64?
    /// When an extended token would have expired, in seconds since 1970.
    var warnAfter: Int64?
    let issuedAt: Int64
    let namespace: String
    private let id: String
    /// The account, then the bound object, then a pod's node; or only the record of a grant.
    private(set) var references: [Reference] = []
    /// Nil for a ServiceAccount.
    private(set) var grant: (user: String, cluster: String)?

    init(_ granted: AccessGrant, now: WallTime) {
        (issuedAt, namespace, id) = (now.seconds, "", granted.uid)
        expiry = granted.expiry.seconds
        references = [Reference(kind: .clusterRole, name: granted.name, uid: granted.uid)]
        grant = (granted.user, granted.cluster)
    }

    public init(account: Object, id: String, now: WallTime) {
        issuedAt = now.seconds
        namespace = account.namespace
        self.id = id
        refer(to: account)
    }

    init?(_ json: JSON) {
        // Untyped: a token is not an object.
        guard let named: String = json["iss"]?.stringValue else { return nil }
        issuedBy = named
        audiences = json["aud"]?.elements.compactMap(\.stringValue) ?? []
        expiry = json["exp"]?.intValue
        issuedAt = json["nbf"]?.intValue ?? 0
        id = json["jti"]?.stringValue ?? ""
        if let record: String = json.path("martlet.io", "grant")?.stringValue,
            let cluster: String = json.path("martlet.io", "cluster")?.stringValue,
            let subject: String = json["sub"]?.stringValue
        {
            namespace = ""
            references = [Reference(kind: .clusterRole, name: record, uid: id)]
            grant = (subject, cluster)
            return
        }
        guard let own = json["kubernetes.io"], let home = own["namespace"]?.stringValue else {
            return nil
        }
        namespace = home
        warnAfter = own["warnafter"]?.intValue
        for kind in [ResourceKind.serviceAccount] + Self.bindableKinds {
            guard let name = own.path(kind.singular, "name")?.stringValue else { continue }
            guard let uid = own.path(kind.singular, "uid")?.stringValue else { return nil }
            references.append(Reference(kind: kind, name: name, uid: uid))
        }
        guard references.first?.kind == .serviceAccount else { return nil }
    }

    /// The first call binds the token to the object.
    public mutating func refer(to object: Object) {
        references.append(Reference(kind: object.kind, name: object.name, uid: object.uid))
    }

    mutating func refer(toSecret name: String, holding token: String) {
        references.append(
            Reference(kind: .secret, name: name, uid: Base64.encode(token.utf8), isByContent: true))
    }

    /// The objects without which the token is invalid.
    var dependencies: ArraySlice<Reference> { references.prefix(2) }

    var credentialID: String { "JTI=" + id }

    var user: UserInfo {
        var user = UserInfo.serviceAccount(namespace: namespace, name: references[0].name)
        if let grant {
            user = UserInfo(
                name: grant.user, groups: [references[0].name, UserInfo.authenticatedGroup])
        }
        user.uid = references[0].uid
        let prefix = "authentication.kubernetes.io/"
        user.extra[prefix + "credential-id"] = [credentialID]
        for reference in references where reference.kind == .pod || reference.kind == .node {
            user.extra["\(prefix)\(reference.kind.singular)-name"] = [reference.name]
            user.extra["\(prefix)\(reference.kind.singular)-uid"] = [reference.uid]
        }
        return user
    }

    var json: JSON {
        var own: JSON = ["namespace": .string(namespace)]
        for reference in references {
            own[reference.kind.singular] = [
                "name": .string(reference.name), "uid": .string(reference.uid),
            ]
        }
        own["warnafter"] = warnAfter.map(JSON.integer)
        var json: JSON = ["iss": .string(issuedBy), "sub": .string(user.name)]
        json["aud"] = .array(audiences.map(JSON.string))
        json["exp"] = expiry.map(JSON.integer)
        json["iat"] = .integer(issuedAt)
        json["nbf"] = .integer(issuedAt)
        json["jti"] = .string(id)
        if let grant {
            json["martlet.io"] = [
                "grant": .string(references[0].name), "cluster": .string(grant.cluster),
            ]
        } else {
            json["kubernetes.io"] = own
        }
        return json
    }
}
