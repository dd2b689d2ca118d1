/// A join token that the user has chosen before the cluster existed. It pins no CA, so host and
/// server first show each other that they know it. See docs/internals/formats/join.md.
package struct ChosenToken: Sendable, Equatable {
    /// What a server keeps of it. It lets no host join.
    package struct Digest: Codable, Sendable, Equatable {
        package let id: String
        package let role: HostRole
        package let secretHash: String
    }

    package static let lengthMin: Int = 16

    package let id: String
    let secret: String

    /// Nil if it is too short, is not text, or is a damaged token of `martlet token create`.
    package init?(_ text: String) {
        let clean: String = text.filter { !$0.isWhitespace && $0 != "\u{feff}" }
        let isGenerated: Bool =
            clean.hasPrefix("M1") && clean.dropFirst(2).prefix(14).allSatisfy(\.isHexDigit)
        let isText: Bool = clean.unicodeScalars.allSatisfy { $0 > " " && $0 != "\u{fffd}" }
        guard clean.count >= Self.lengthMin, isText, !isGenerated else { return nil }
        id = String(sha256("martlet token id " + clean).prefix(8))
        secret = String(sha256("martlet token secret " + clean).prefix(32))
    }

    package var secretHash: String { sha256(secret) }

    package func digest(for role: HostRole) -> Digest {
        Digest(id: id, role: role, secretHash: secretHash)
    }
}

/// What `--token` holds.
package enum GivenToken: Sendable {
    case generated(JoinToken)
    case chosen(ChosenToken)

    package init?(_ text: String) {
        let generated: GivenToken? = JoinToken(text).map(Self.generated)
        guard let token = generated ?? ChosenToken(text).map(Self.chosen) else { return nil }
        self = token
    }

    package var id: String {
        switch self {
        case .generated(let token): token.id
        case .chosen(let token): token.id
        }
    }
}
