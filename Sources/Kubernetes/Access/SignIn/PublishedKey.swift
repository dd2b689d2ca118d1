import Documents
import WebTokens

/// An entry of a provider's JSON Web Key Set.
struct PublishedKey: Sendable {
    /// Those that a provider may sign with.
    static let algorithms: [String] = [
        "RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512",
    ]

    private let id: String
    /// One for each algorithm that the entry allows.
    private let keys: [WebKey]

    /// Nil for a key of another type or use.
    init?(_ json: JSON) {
        id = json["kid"]?.stringValue ?? ""
        keys = WebKey.Algorithm.allCases.compactMap { WebKey($0, published: json) }
        if keys.isEmpty { return nil }
    }

    func hasSigned(_ token: WebToken) -> Bool {
        (token.keyID.isEmpty || token.keyID == id) && keys.contains { $0.hasSigned(token) }
    }
}
