import Basics
import Documents
public import HTTP
import Identity
import Kinds
import Objects
import Pipeline

/// How this server tells an extension API server who makes a request.
public struct FrontProxy: Sendable {
    public static let clientName: String = "front-proxy-client"

    private let authorityPEM: String
    private let clientAuthorityPEM: String
    let certificate: @Sendable () throws -> TLSCertificate

    /// Whether to stop publishing other CAs of users, as after a rotation.
    public var replacesClientAuthorities: Bool = false

    /// - Parameters:
    ///   - authorityPEM: Signs `certificate` and nothing else, since its holder can name any user.
    ///   - clientAuthorityPEM: Signs the certificates of users.
    public init(
        authorityPEM: String, clientAuthorityPEM: String,
        certificate: @escaping @Sendable () throws -> TLSCertificate
    ) {
        self.authorityPEM = authorityPEM
        self.clientAuthorityPEM = clientAuthorityPEM
        self.certificate = certificate
    }

    static func headers(_ given: HTTPHeaders, for user: UserInfo) -> HTTPHeaders {
        var headers: HTTPHeaders = given
        // `Connection` could name identity headers, which would remove them on the way.
        for field in given where field.name.hasPrefix("x-remote-") || field.name == "connection" {
            headers.remove(field.name)
        }
        headers.add("x-remote-user", user.name)
        if !user.uid.isEmpty { headers.add("x-remote-uid", user.uid) }
        for group in user.groups { headers.add("x-remote-group", group) }
        for (key, values) in user.extra {
            // Header names lose their case, so upper-case letters are escaped too.
            let name: String = PercentCoding.encode(key.utf8) {
                "abcdefghijklmnopqrstuvwxyz0123456789.-_".utf8.contains($0)
            }
            for value in values { headers.add("x-remote-extra-" + name, value) }
        }
        return headers
    }

    /// Publishes what extension servers need to trust those headers. Other servers' CAs are kept.
    func publish(through service: ResourceService) async throws(APIError) {
        let (namespace, name) = ("kube-system", "extension-apiserver-authentication")
        guard try await service.read(.configMap, namespace: namespace, name: name) != nil else {
            let json: JSON = completed(["metadata": ["name": .string(name)]])
            _ = try await service.create(.configMap, json, namespace: namespace, isDryRun: false)
            return
        }
        _ = try await service.pipeline.update(
            .configMap, namespace: namespace, name: name, ResourceService.ownWrite
        ) {
            completed($0.json)
        }
    }

    private func completed(_ configMap: JSON) -> JSON {
        var json: JSON = configMap
        for (key, pem) in [
            ("client-ca-file", clientAuthorityPEM), ("requestheader-client-ca-file", authorityPEM),
        ] {
            let bundle: String = json.path("data", key)?.stringValue ?? ""
            if !bundle.contains(pem) { json.set(.string(pem + "\n" + bundle), at: "data", key) }
        }
        if replacesClientAuthorities {
            json.set(.string(clientAuthorityPEM), at: "data", "client-ca-file")
        }
        let lists: KeyValuePairs<String, String> = [
            "allowed-names": Self.clientName, "extra-headers-prefix": "X-Remote-Extra-",
            "group-headers": "X-Remote-Group", "uid-headers": "X-Remote-Uid",
            "username-headers": "X-Remote-User",
        ]
        for (key, value) in lists {
            json.set(.string("[\"\(value)\"]"), at: "data", "requestheader-" + key)
        }
        return json
    }
}
