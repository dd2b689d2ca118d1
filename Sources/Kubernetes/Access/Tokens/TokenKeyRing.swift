/// The key that signs ServiceAccount tokens, and the others that verify them during a rotation.
package struct TokenKeyRing: Sendable {
    package struct Problem: Error, CustomStringConvertible {
        package let description: String
    }

    package let signing: TokenKey
    package let others: [TokenKey]

    /// Keeps each key once.
    package init(signing: TokenKey, others: [TokenKey] = []) {
        var seen: Set<String> = [signing.pem]
        self.signing = signing
        self.others = others.filter { seen.insert($0.pem).inserted }
    }

    /// Reads private keys in PEM. The first signs.
    package init(pem text: String) throws(Problem) {
        var keys: [TokenKey] = []
        for block in text.split(separator: "-----BEGIN ") {
            // `openssl ecparam -genkey` writes the curve before the key.
            guard let end = block.firstRange(of: "-----END "), !block.hasPrefix("EC PARAMETERS")
            else { continue }
            let last: Substring = block[end.lowerBound...].prefix { !$0.isNewline }
            guard let key = try? TokenKey(pem: "-----BEGIN \(block[..<end.lowerBound])\(last)")
            else {
                throw Problem(
                    description: "its \(block.prefix { $0 != "-" }.prefix(40)) is not a private key"
                        + " of P-256, P-384, or RSA with at least 2048 bits")
            }
            keys.append(key)
        }
        guard let first = keys.first else { throw Problem(description: "it holds no key in PEM") }
        self.init(signing: first, others: keys)
    }

    package var all: [TokenKey] { [signing] + others }
    package var pem: String { all.map { $0.pem + "\n" }.joined() }

    /// The ring with another signing key, or other keys that verify. Without a list of those, all
    /// present keys go on verifying. A signing key that is replaced here always does.
    package func rotated(signing next: TokenKey?, verifying: [TokenKey]?) -> TokenKeyRing {
        TokenKeyRing(signing: next ?? signing, others: [signing] + (verifying ?? others))
    }
}
