import Basics

public enum HostRole: String, Codable, Sendable, CaseIterable {
    case agent, server
}

/// What a host needs to join: `M1<SHA-256 of the API's CA>::<id>.<secret>`.
public struct JoinToken: Sendable, Hashable, CustomStringConvertible {
    public let authorityHash: String
    public let id: String
    package let secret: String

    /// A new random token.
    public init(authorityPEM: String) {
        authorityHash = sha256(authorityPEM)
        id = randomHex(bytes: 4)
        secret = randomHex(bytes: 16)
    }

    /// The form in which a chosen token is sent, once the CA is known.
    package init(_ chosen: ChosenToken, authorityPEM: String) {
        (authorityHash, id, secret) = (sha256(authorityPEM), chosen.id, chosen.secret)
    }

    /// Ignores white space and a byte order mark, which files and terminals add.
    public init?(_ text: String) {
        let clean: String = text.filter { !$0.isWhitespace && $0 != "\u{feff}" }
        let parts: [Substring] = clean.dropFirst(2).split { $0 == ":" || $0 == "." }
        guard parts.map(\.utf8.count) == [64, 8, 32], parts.joined().allSatisfy(\.isHexDigit)
        else { return nil }
        authorityHash = String(parts[0])
        id = String(parts[1])
        secret = String(parts[2])
        guard description == clean else { return nil }
    }

    public var description: String { "M1\(authorityHash)::\(id).\(secret)" }

    public func pins(_ authorityPEM: String) -> Bool { sha256(authorityPEM) == authorityHash }
}

package func sha256(_ text: String) -> String { Bytes(text.utf8).sha256.hex }

func randomHex(bytes count: Int) -> String {
    let bytes: Bytes = (0..<count).map { _ in UInt8.random(in: .min ... .max) }
    return bytes.hex
}
