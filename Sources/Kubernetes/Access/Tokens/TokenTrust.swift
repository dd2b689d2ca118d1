/// Which tokens a server accepts beside those that it issues now.
public struct TokenTrust: Sendable {
    /// New tokens name the first. Each is also an audience that stands for the API.
    public let issuers: [String]
    /// The keys that verify tokens, but sign none.
    public let keys: [TokenKey]

    /// The built-in issuer always counts, because grants and the tokens in Secrets name it.
    public init(issuers: [String] = [], keys: [TokenKey] = []) {
        self.issuers = issuers + (issuers.contains(TokenClaims.issuer) ? [] : [TokenClaims.issuer])
        self.keys = keys
    }

    /// The issuer of new tokens, and their audience by default.
    public var issuer: String { issuers[0] }
}
