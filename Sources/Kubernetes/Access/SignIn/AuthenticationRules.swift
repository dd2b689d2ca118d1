import Basics
import Documents
import Identity
import Logging

/// One version of an AuthenticationConfiguration.
struct AuthenticationRules: Sendable {
    struct Issuer {
        let provider: Provider
        let rules: ClaimRules
    }

    private(set) var issuers: [Issuer] = []
    /// Nil if the file does not say.
    private(set) var allowsAnonymous: Bool?
    /// Empty stands for all.
    private(set) var anonymousPaths: Set<String> = []
    /// Users by token.
    let verified: AnswerCache<(user: UserInfo, expiry: Double)> = AnswerCache()

    init() {}

    /// Providers that `earlier` has keep their keys.
    init(_ file: Setting, after earlier: AuthenticationRules, ownIssuer: String, log: Logger)
        throws(ConfigurationError)
    {
        try file.expect(kind: "AuthenticationConfiguration")
        try file.allow("apiVersion", "kind", "jwt", "anonymous")
        for entry in try file["jwt"].list(countMax: 64) {
            try entry.allow(
                "issuer", "claimValidationRules", "claimMappings", "userValidationRules")
            let address: Provider.Address = try Self.address(entry["issuer"])
            guard address.issuer != ownIssuer, issuer(address.issuer) == nil else {
                throw entry["issuer"]["url"].fault("is already in use")
            }
            let known: Provider? = earlier.issuers.map(\.provider).first { $0.address == address }
            issuers.append(
                Issuer(provider: known ?? Provider(address, log: log), rules: try ClaimRules(entry))
            )
        }
        let anonymous: Setting = file["anonymous"]
        try anonymous.allow("enabled", "conditions")
        if anonymous.exists { allowsAnonymous = try anonymous["enabled"].flag() ?? false }
        for condition in try anonymous["conditions"].list() {
            guard allowsAnonymous == true else { throw condition.fault("needs enabled: true") }
            try condition.allow("path")
            anonymousPaths.insert(try condition["path"].requiredText())
        }
    }

    /// The issuer that a token names. OpenID Connect lets Google alone leave out the scheme.
    func issuer(ofClaims claims: JSON) -> Issuer? {
        guard let name: String = claims["iss"]?.stringValue else { return nil }
        return issuer(name == "accounts.google.com" ? "https://" + name : name)
    }

    private func issuer(_ url: String) -> Issuer? {
        issuers.first { $0.provider.address.issuer.hasSameBytes(as: url) }
    }

    private static func address(_ issuer: Setting) throws(ConfigurationError) -> Provider.Address {
        try issuer.allow(
            "url", "discoveryURL", "certificateAuthority", "audiences", "audienceMatchPolicy")
        let url: String = try issuer["url"].requiredText()
        let discovery: String = try issuer["discoveryURL"].text()
        for (key, text) in [("url", url), ("discoveryURL", discovery)] where !text.isEmpty {
            guard RemoteServer(text, authorityPEM: nil) != nil, !text.contains("?") else {
                throw issuer[key].fault("must be an https URL without user, query or fragment")
            }
        }
        let pem: String = try issuer["certificateAuthority"].text()
        try RemoteServer.check(authority: pem.isEmpty ? nil : pem, issuer["certificateAuthority"])
        let standard: String =
            url.dropLast(url.hasSuffix("/") ? 1 : 0) + "/.well-known/openid-configuration"
        return Provider.Address(
            issuer: url, discoveryURL: discovery.isEmpty ? standard : discovery,
            authorityPEM: pem.isEmpty ? nil : pem)
    }
}
