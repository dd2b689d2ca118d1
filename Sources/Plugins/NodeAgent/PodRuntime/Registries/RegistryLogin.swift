import Basics
import Crypto
import Documents

/// The credentials for a registry, from a pull Secret or from the node.
public struct RegistryLogin: Sendable, Hashable {
    let pattern: ImagePattern
    public internal(set) var user: String = ""
    public internal(set) var password: String = ""
    package internal(set) var identityToken: String = ""
    /// The uid of its Secret; nil for a login of the node.
    private let secret: String?

    init(server: String, secret: String?) {
        pattern = ImagePattern(server)
        self.secret = secret
    }

    /// The entries to try for an image, the most specific first.
    public static func matching(
        _ image: ImageReference, in logins: [RegistryLogin]
    ) -> [RegistryLogin] {
        logins.filter { $0.pattern.covers(image) }
            .sorted { $0.pattern.path.count > $1.pattern.path.count }
    }

    /// The user name for the runtime. Given one, containerd disregards the identity token, beside
    /// which `docker login` stores a name without a password.
    package var sentUser: String { password.isEmpty && !identityToken.isEmpty ? "" : user }

    /// Tells credentials apart without holding them.
    package var fingerprint: String {
        let text: String = "\(pattern.host)\0\(user)\0\(password)\0\(identityToken)"
        return Bytes(SHA256.hash(data: Bytes(text.utf8))).hex
    }

    /// Each of these gives a right to the images that the login has pulled: its credentials, and
    /// its Secret, whose password may have been rotated since. The node's logins serve every pod.
    package var proofs: [String] {
        guard let secret else { return [PrivateImages.anyone] }
        return [fingerprint] + (secret.isEmpty ? [] : ["secret " + secret])
    }

    /// Takes `USER:PASSWORD` in base64, padded or not. False if the text is not that, nor empty.
    mutating func take(auth: String) -> Bool {
        let text: String = auth.filter { !$0.isWhitespace }
        let padding = String(repeating: "=", count: (4 - text.utf8.count % 4) % 4)
        guard let pair: Bytes = try? Base64.decode(text + padding).get(),
            let colon: Int = pair.firstIndex(of: UInt8(ascii: ":")),
            String(validating: pair, as: UTF8.self) != nil
        else { return text.isEmpty }
        user = String(decoding: pair[..<colon], as: UTF8.self)
        password = String(decoding: pair[(colon + 1)...], as: UTF8.self)
        return true
    }
}
