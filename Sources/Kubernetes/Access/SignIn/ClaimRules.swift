import Basics
import CEL
import Documents
import Identity

/// Checks the claims of one issuer's tokens and turns them into a user. Pure.
struct ClaimRules: Sendable {
    private enum Source {
        case claim(String, prefix: String)
        case expression(CELProgram)
    }

    private struct Condition {
        let program: CELProgram
        let message: String
    }

    /// For a provider whose clock is ahead.
    private static let leewaySeconds: Double = 60
    private static let claimsType: CELType = .map(.string, .dyn)
    private static let userType: CELType = .object(
        CELObjectType(
            "kubernetes.UserInfo",
            fields: [
                "username": .string, "uid": .string, "groups": .list(.string),
                "extra": .map(.string, .list(.string)),
            ]))

    let audiences: [String]
    private let username: Source
    private let groups: Source?
    private let uid: Source?
    private var extra: [String: CELProgram] = [:]
    private var required: [String: String] = [:]
    private var claimConditions: [Condition] = []
    private var userConditions: [Condition] = []

    /// Reads an item of an AuthenticationConfiguration's `jwt`.
    init(_ entry: Setting) throws(ConfigurationError) {
        audiences = try Self.audiences(entry["issuer"])
        let mappings: Setting = entry["claimMappings"]
        try mappings.allow("username", "groups", "uid", "extra")
        try mappings["uid"].allow("claim", "expression")
        guard let username = try Self.source(mappings["username"], needsPrefix: true) else {
            throw mappings["username"].fault("needs a claim or an expression")
        }
        self.username = username
        groups = try Self.source(mappings["groups"], needsPrefix: true)
        uid = try Self.source(mappings["uid"], needsPrefix: false)
        let nameText: String = try mappings["username"]["expression"].text()
        var texts: [String] = [nameText]
        for item in try mappings["extra"].list() {
            try addExtra(item)
            texts.append(try item["valueExpression"].text())
        }
        for rule in try entry["claimValidationRules"].list() {
            try addClaimRule(rule)
            texts.append(try rule["expression"].text())
        }
        for rule in try entry["userValidationRules"].list() {
            try rule.allow("expression", "message")
            userConditions.append(try Self.condition(rule, of: "user", Self.userType))
        }
        if Self.mentions("email", nameText),
            !texts.contains(where: { Self.mentions("email_verified", $0) })
        {
            throw mappings["username"]["expression"].fault(
                "uses claims.email, so it or a claim validation rule must use claims.email_verified"
            )
        }
    }

    private static func mentions(_ claim: String, _ expression: String) -> Bool {
        expression.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.contains(claim[...])
    }

    private static func audiences(_ issuer: Setting) throws(ConfigurationError) -> [String] {
        var all: [String] = []
        for item in try issuer["audiences"].list() { all.append(try item.requiredText()) }
        guard !all.isEmpty else { throw issuer["audiences"].fault("is required") }
        if try issuer["audienceMatchPolicy"].choice("", "MatchAny").isEmpty, all.count > 1 {
            throw issuer["audienceMatchPolicy"].fault("must be MatchAny for several audiences")
        }
        return all
    }

    private static func source(_ setting: Setting, needsPrefix: Bool) throws(ConfigurationError)
        -> Source?
    {
        try setting.allow("claim", "prefix", "expression")
        let claim: String = try setting["claim"].text()
        if try !setting["expression"].text().isEmpty {
            guard claim.isEmpty, !setting["prefix"].exists else {
                throw setting["expression"].fault("excludes claim and prefix")
            }
            return .expression(try setting["expression"].expression(of: "claims", claimsType))
        }
        if claim.isEmpty { return nil }
        guard setting["prefix"].exists || !needsPrefix else {
            throw setting["prefix"].fault("is required with a claim; it may be \"\"")
        }
        return .claim(claim, prefix: try setting["prefix"].text())
    }

    private static func condition(_ rule: Setting, of variable: String, _ type: CELType)
        throws(ConfigurationError) -> Condition
    {
        let message: String = try rule["message"].text()
        return Condition(
            program: try rule["expression"].expression(of: variable, type, isCondition: true),
            message: message.isEmpty ? rule.path : message)
    }

    private mutating func addExtra(_ item: Setting) throws(ConfigurationError) {
        try item.allow("key", "valueExpression")
        let key: String = try item["key"].requiredText()
        let parts: [Substring] = key.split(separator: "/", maxSplits: 1)
        guard parts.count == 2, key == key.lowercased(), extra[key] == nil,
            ![".k8s.io", ".kubernetes.io"].contains(where: ("." + parts[0]).hasSuffix)
        else {
            throw item["key"].fault(
                "must be a unique lower-case DOMAIN/PATH outside k8s.io and kubernetes.io")
        }
        extra[key] = try item["valueExpression"].expression(of: "claims", Self.claimsType)
    }

    private mutating func addClaimRule(_ rule: Setting) throws(ConfigurationError) {
        guard rule["claim"].exists else {
            try rule.allow("expression", "message")
            return claimConditions.append(try Self.condition(rule, of: "claims", Self.claimsType))
        }
        try rule.allow("claim", "requiredValue")
        let value: String = try rule["requiredValue"].text()
        guard required.updateValue(value, forKey: try rule["claim"].requiredText()) == nil else {
            throw rule["claim"].fault("is repeated")
        }
    }

    // MARK: Tokens

    /// The failure completes the sentence "the token …".
    func user(of claims: JSON, now: WallTime) throws(SignInFailure) -> UserInfo {
        try check(claims, seconds: Double(now.seconds))
        guard let name = try value(username, claims)?.stringValue, !name.isEmpty else {
            throw SignInFailure("has no user name")
        }
        if case .claim("email", _) = username, claims["email_verified"] ?? true != true {
            throw SignInFailure("has an e-mail address that is not verified")
        }
        var user = UserInfo(name: Self.prefix(username) + name, groups: [])
        user.groups = try Self.strings(value(groups, claims), "groups").map {
            Self.prefix(groups) + $0
        }
        if uid != nil {
            guard let id = try value(uid, claims)?.stringValue else {
                throw SignInFailure("has no UID")
            }
            user.uid = id
        }
        for (key, program) in extra {
            let values: [String] = try Self.strings(value(.expression(program), claims), key)
            if !values.isEmpty { user.extra[key] = values }
        }
        if let id = claims["jti"]?.stringValue, !id.isEmpty {
            user.extra["authentication.kubernetes.io/credential-id"] = ["JTI=" + id]
        }
        var shown: JSON = user.json
        let empty: [String: JSON] = ["uid": "", "groups": [], "extra": [:]]
        for (key, value) in empty where shown[key] == nil { shown[key] = value }
        try Self.require(userConditions, ["user": CELValue(shown)])
        return user
    }

    private func check(_ claims: JSON, seconds: Double) throws(SignInFailure) {
        guard let expiry = claims["exp"]?.doubleValue else { throw SignInFailure("has no expiry") }
        guard seconds < expiry else { throw SignInFailure("has expired") }
        if let start = claims["nbf"], start.doubleValue ?? .infinity > seconds + Self.leewaySeconds
        {
            throw SignInFailure("is not valid yet")
        }
        guard try Self.strings(claims["aud"], "audiences").contains(where: isAudience) else {
            throw SignInFailure("is for another audience")
        }
        for (name, value) in required where claims[name] != .string(value) {
            throw SignInFailure("lacks the required value of the claim \(name)")
        }
        try Self.require(claimConditions, ["claims": CELValue(claims)])
    }

    private func isAudience(_ name: String) -> Bool {
        audiences.contains { $0.hasSameBytes(as: name) }
    }

    private func value(_ source: Source?, _ claims: JSON) throws(SignInFailure) -> JSON? {
        switch source {
        case nil: return nil
        case .claim(let name, _): return claims[name]
        case .expression(let program):
            do { return try program.evaluate(["claims": CELValue(claims)]).json() } catch {
                throw SignInFailure("has claims that cannot be mapped: \(error)")
            }
        }
    }

    private static func prefix(_ source: Source?) -> String {
        if case .claim(_, let prefix) = source { prefix } else { "" }
    }

    /// Nothing, a string or a list of strings, without the empty ones.
    private static func strings(_ json: JSON?, _ what: String) throws(SignInFailure) -> [String] {
        guard let json, !json.isNull else { return [] }
        let items: [JSON] = json.arrayValue ?? [json]
        let texts: [String] = items.compactMap(\.stringValue)
        guard texts.count == items.count else {
            throw SignInFailure("has \(what) that are not strings")
        }
        return texts.filter { !$0.isEmpty }
    }

    private static func require(_ conditions: [Condition], _ variables: [String: CELValue])
        throws(SignInFailure)
    {
        for rule in conditions where (try? rule.program.evaluate(variables))?.boolValue != true {
            throw SignInFailure("fails a validation rule: \(rule.message)")
        }
    }
}
