import Basics
import Crypto
import FoundationEssentials

/// Shows that its sender knows a chosen token and means this CA, without giving the token away.
package struct TokenProof: Codable, Sendable {
    /// A proof of one party is none of the other.
    package enum Party: String, Sendable { case host, server }

    package let id: String
    private let code: Bytes

    package init(by party: Party, id: String, secretHash: String, authorityPEM: String) {
        self.id = id
        code = Bytes(
            HMAC<SHA256>.authenticationCode(
                for: Self.claim(party, authorityPEM), using: Self.key(secretHash)))
    }

    package func isValid(by party: Party, secretHash: String, authorityPEM: String) -> Bool {
        HMAC<SHA256>.isValidAuthenticationCode(
            code, authenticating: Self.claim(party, authorityPEM), using: Self.key(secretHash))
    }

    private static func key(_ hash: String) -> SymmetricKey { SymmetricKey(data: Bytes(hash.utf8)) }

    private static func claim(_ party: Party, _ authorityPEM: String) -> Bytes {
        Bytes("\(party.rawValue)\n\(authorityPEM)".utf8)
    }
}
