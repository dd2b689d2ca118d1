public import Basics
public import Documents
public import Identity
import Kinds
import ObjectCache
public import Objects
import Pipeline
import Views

extension TokenService {
    private static let lifetimes: ClosedRange<Int64> = 600...(1 << 32)
    private static let extendedSeconds: Int64 = 365 * 86_400
    private static let requestKind: ResourceKind = ResourceKind(
        group: "authentication.k8s.io", version: "v1", kind: "TokenRequest",
        plural: "tokenrequests",
        verbs: ["create"], storage: .computed
    ) { _ in }

    /// Answers a TokenRequest for a ServiceAccount.
    ///
    /// An extended token lasts a year. The answer still has the life that was asked for, because
    /// the node renews the token by that.
    public func request(
        _ body: JSON, namespace: String, name: String, by user: UserInfo, now: WallTime,
        isExtended: Bool = false
    ) async throws(APIError) -> JSON {
        var request = AuthenticationV1.TokenRequest(body)
        let seconds: Int64 = request.spec.expirationSeconds ?? 3600
        guard Self.lifetimes.contains(seconds) else {
            let detail = "must be between 10 minutes and 2^32 seconds"
            let fault = FieldError.invalid("spec.expirationSeconds", .integer(seconds), detail)
            throw .invalid(Self.requestKind, name, [fault])
        }
        guard ["", name].contains(request.metadata.name),
            ["", namespace].contains(request.metadata.namespace)
        else { throw .badRequest("the TokenRequest names another ServiceAccount than its URL") }
        if request.spec.audiences.isEmpty { request.spec.audiences = [trust.issuer] }
        let session = AdmissionSession(cache: cache, freshness: .current)
        if let node = user.nodeName {
            try await restrict(request.spec, to: node, namespace, session)
        }
        guard
            let account = try await session.object(
                .serviceAccount, namespace: namespace, name: name)
        else { throw .notFound(.serviceAccount, name) }
        guard ["", account.uid].contains(request.metadata.uid) else {
            throw .conflict(.serviceAccount, name, "the TokenRequest has another UID")
        }
        var random = SystemRandomNumberGenerator()
        var claims = TokenClaims(account: account, id: Names.uid(using: &random), now: now)
        claims.issuedBy = trust.issuer
        claims.audiences = request.spec.audiences
        claims.expiry = now.seconds + (isExtended ? Self.extendedSeconds : seconds)
        if isExtended { claims.warnAfter = now.seconds + seconds }
        if let reference = request.spec.boundObjectRef.ifPresent {
            try await bind(&claims, to: reference, account, session)
        }
        request.metadata.name = name
        request.metadata.namespace = namespace
        request.metadata.creationTimestamp = now
        request.spec.expirationSeconds = seconds
        request.status.token = try key.sign(claims)
        request.status.expirationTimestamp = now.adding(seconds: seconds)
        guard request.status.token.utf8.count <= Self.tokenBytesMax else {
            throw .badRequest("the audiences make the token exceed \(Self.tokenBytesMax) bytes")
        }
        AuditAnnotations.add(
            "authentication.kubernetes.io/issued-credential-id", claims.credentialID)
        return request.json
    }

    private func bind(
        _ claims: inout TokenClaims, to reference: AuthenticationV1.BoundObjectReference,
        _ account: Object, _ session: AdmissionSession
    ) async throws(APIError) {
        guard let kind = TokenClaims.bindableKinds.first(where: { $0.kind == reference.kind }),
            !reference.apiVersion.contains("/")
        else { throw .badRequest("a token can be bound only to a Pod, Secret or Node") }
        let name: String = reference.name
        guard let object = try await session.object(kind, namespace: account.namespace, name: name)
        else { throw .notFound(kind, name) }
        guard reference.uid.isEmpty || reference.uid == object.uid else {
            throw .conflict(kind, name, "spec.boundObjectRef has another UID")
        }
        claims.refer(to: object)
        guard kind == .pod else { return }
        let spec: CoreV1.PodSpec = CoreV1.Pod(object).spec
        guard spec.serviceAccountName == account.name else {
            throw .badRequest("pod \"\(name)\" does not run as ServiceAccount \"\(account.name)\"")
        }
        if let node = try await session.object(.node, name: spec.nodeName) {
            claims.refer(to: node)
        }
    }

    /// A node gets tokens only for its own pods, and only for audiences that they ask for.
    private func restrict(
        _ spec: AuthenticationV1.TokenRequestSpec, to node: String, _ namespace: String,
        _ session: AdmissionSession
    ) async throws(APIError) {
        let reference: AuthenticationV1.BoundObjectReference = spec.boundObjectRef
        guard reference.kind == "Pod",
            let pod = try await session.object(.pod, namespace: namespace, name: reference.name),
            pod.hasUID(reference.uid), CoreV1.Pod(pod).spec.nodeName == node
        else { throw .forbidden("node \"\(node)\" may only request tokens bound to its own pods") }
        guard spec.audiences.count == 1 else {
            throw .forbidden("a node may request a token for only one audience")
        }
        let sources = CoreV1.Pod(pod).spec.volumes.flatMap { $0.projected.sources }
        let wanted: Set<String> = Set(sources.map { $0.serviceAccountToken.audience })
        for audience in spec.audiences
        where !trust.issuers.contains(audience) && !wanted.contains(audience) {
            if try await driverAudiences(of: pod, session).contains(audience) { continue }
            throw .forbidden("pod \"\(pod.name)\" has no token with audience \"\(audience)\"")
        }
    }

    /// The audiences that the CSI drivers of a pod's volumes ask for.
    private func driverAudiences(of pod: Object, _ session: AdmissionSession)
        async throws(APIError) -> [String]
    {
        var audiences: [String] = []
        for volume in CoreV1.Pod(pod).spec.volumes {
            var driver: String? = volume.csi.driver.ifPresent
            let name: String =
                volume.ephemeral.exists
                ? "\(pod.name)-\(volume.name)" : volume.persistentVolumeClaim.claimName
            if !name.isEmpty,
                let claim = try await session.object(
                    .persistentVolumeClaim, namespace: pod.namespace, name: name),
                let bound = try await session.object(
                    .persistentVolume, name: CoreV1.PersistentVolumeClaim(claim).spec.volumeName)
            {
                driver = CSIVolume(bound)?.driver.ifPresent
            }
            guard let driver, let found = try await session.object(.csiDriver, name: driver)
            else { continue }
            audiences += StorageV1.CSIDriver(found).spec.tokenRequests.map(\.audience)
        }
        return audiences
    }

    /// The OpenID Connect document at a path, if there is one.
    public func discovery(path: String) -> (json: JSON, contentType: String)? {
        let keysPath = "/openid/v1/jwks"
        // Untyped: a key set is not an object.
        let published: [JSON] = keys.flatMap { $0.keySet["keys"]?.elements ?? [] }
        let algorithms: Set<String> = Set(published.compactMap { $0["alg"]?.stringValue })
        if path == keysPath { return (["keys": .array(published)], "application/jwk-set+json") }
        guard path == "/.well-known/openid-configuration" else { return nil }
        var json: JSON = ["issuer": .string(trust.issuer)]
        let base: String = trust.issuer.hasSuffix("/") ? "\(trust.issuer.dropLast())" : trust.issuer
        json["jwks_uri"] = .string(base + keysPath)
        json["response_types_supported"] = ["id_token"]
        json["subject_types_supported"] = ["public"]
        json["id_token_signing_alg_values_supported"] = .array(algorithms.sorted().map(JSON.string))
        return (json, "application/json")
    }
}
