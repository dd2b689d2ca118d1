import Basics
import Crypto
import Documents
import Glibc
public import Objects
import Views

/// One entry of an image pull Secret.
public struct RegistryLogin: Sendable, Hashable {
    /// A host, in which `*` stands for part of one label.
    let host: String
    /// A prefix of the repositories that the entry covers.
    package let path: String
    public private(set) var user: String
    public private(set) var password: String
    let identityToken: String
    /// The uid of its Secret.
    private let secret: String

    /// Nil if the Secret holds no Docker configuration.
    public static func entries(of secret: Object) -> [RegistryLogin]? {
        let data: [String: String] = CoreV1.Secret(secret).data
        guard let encoded = data[".dockerconfigjson"] ?? data[".dockercfg"],
            let bytes = try? Base64.decode(encoded).get(), let json = try? JSON.parse(bytes),
            let servers = (json["auths"] ?? json).objectValue
        else { return nil }
        return servers.map { RegistryLogin(server: $0.key, $0.value, secret: secret.uid) }
    }

    /// The entries to try for an image, the most specific first.
    public static func matching(
        _ image: ImageReference, in logins: [RegistryLogin]
    ) -> [RegistryLogin] {
        logins.filter { $0.covers(image) }.sorted { $0.path.count > $1.path.count }
    }

    /// Tells credentials apart without holding them.
    package var fingerprint: String {
        Bytes(SHA256.hash(data: Bytes("\(host)\0\(user)\0\(password)\0\(identityToken)".utf8))).hex
    }

    /// Each of these gives a right to the images that the login has pulled: its credentials, and
    /// its Secret, whose password may have been rotated since.
    package var proofs: [String] { [fingerprint] + (secret.isEmpty ? [] : ["secret " + secret]) }

    private init(server: String, _ entry: JSON, secret: String) {
        self.secret = secret
        var parts: [Substring] = server.split(separator: "/")
        if parts.first == "https:" || parts.first == "http:" { parts.removeFirst() }
        let name = String(parts.isEmpty ? "" : parts.removeFirst())
        if parts.first == "v1" || parts.first == "v2" { parts.removeFirst() }
        host = ["index.docker.io", "registry-1.docker.io"].contains(name) ? "docker.io" : name
        path = parts.joined(separator: "/")
        user = entry["username"]?.stringValue ?? ""
        password = entry["password"]?.stringValue ?? ""
        identityToken = entry["identitytoken"]?.stringValue ?? ""
        if let pair = try? Base64.decode(entry["auth"]?.stringValue ?? "").get(),
            let colon = pair.firstIndex(of: UInt8(ascii: ":"))
        {
            user = String(decoding: pair[..<colon], as: UTF8.self)
            password = String(decoding: pair[(colon + 1)...], as: UTF8.self)
        }
    }

    private func covers(_ image: ImageReference) -> Bool {
        guard image.repository.hasPrefix(path) else { return false }
        // With slashes for separators, a wildcard stays within its label.
        func asPath(_ host: String) -> String {
            host.replacing(".", with: "/").replacing(":", with: "/:")
        }
        if host == image.registry { return true }
        return unsafe fnmatch(asPath(host), asPath(image.registry), FNM_PATHNAME) == 0
    }
}
