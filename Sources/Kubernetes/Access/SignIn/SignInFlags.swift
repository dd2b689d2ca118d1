package import Basics
import Documents

/// The flags for sign-in, most of them kube-apiserver's, by name without the dashes.
package struct SignInFlags: Codable, Sendable, Equatable {
    /// Absent flags have no entry. Paths are absolute.
    package var values: [String: String] = [:]
    /// Each `KEY=VALUE`.
    package var requiredClaims: [String] = []

    package init() {}

    package var isEmpty: Bool { values.isEmpty && requiredClaims.isEmpty }

    subscript(name: String) -> Setting { Setting(values[name].map(JSON.string), path: "--" + name) }

    /// Throws for flags that contradict each other or would have no effect.
    package func check() throws(ConfigurationError) {
        let given: [String] =
            values.keys.sorted() + (requiredClaims.isEmpty ? [] : ["oidc-required-claim"])
        let exclusions: [(prefix: String, flag: String)] = [
            ("oidc-", "authentication-config"), ("authorization-mode", "authorization-config"),
            ("authorization-webhook-", "authorization-config"),
        ]
        let needs: [(prefix: String, flag: String)] = [
            ("oidc-", "oidc-issuer-url"), ("oidc-", "oidc-client-id"),
            ("authentication-token-webhook-", "authentication-token-webhook-config-file"),
            ("authorization-webhook-", "authorization-webhook-config-file"),
        ]
        for name in given {
            if let rule = exclusions.first(where: { name.hasPrefix($0.prefix) }),
                values[rule.flag] != nil
            {
                throw self[name].fault("cannot be combined with --\(rule.flag)")
            }
            for rule in needs where name.hasPrefix(rule.prefix) && values[rule.flag] == nil {
                throw self[name].fault("needs --\(rule.flag)")
            }
        }
        guard modes.contains("Webhook") == (values["authorization-webhook-config-file"] != nil)
        else {
            throw ConfigurationError(
                "--authorization-webhook-config-file and Webhook in --authorization-mode need"
                    + " each other")
        }
        for claim in requiredClaims where !claim.dropFirst().contains("=") {
            throw ConfigurationError("--oidc-required-claim must be KEY=VALUE")
        }
    }

    func list(_ name: String) -> [String] {
        values[name]?.split(separator: ",").map(String.init) ?? []
    }

    private var modes: [String] { list("authorization-mode") }

    /// The AuthenticationConfiguration that the `--oidc-*` flags stand for.
    func authentication() throws(ConfigurationError) -> JSON {
        var file: JSON = [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration",
        ]
        guard let url = values["oidc-issuer-url"] else { return file }
        var issuer: JSON = ["url": .string(url)]
        issuer["audiences"] = [.string(values["oidc-client-id"] ?? "")]
        if let path = values["oidc-ca-file"] {
            let pem: String = try Setting.readText(path)
            issuer["certificateAuthority"] = .string(pem)
        }
        let claim: String = values["oidc-username-claim"] ?? "sub"
        var prefix: String = values["oidc-username-prefix"] ?? ""
        if prefix.isEmpty, claim != "email" { prefix = url + "#" }
        var mappings: JSON = [:]
        mappings["username"] = [
            "claim": .string(claim), "prefix": .string(prefix == "-" ? "" : prefix),
        ]
        if let groups = values["oidc-groups-claim"] {
            let prefix: JSON = .string(values["oidc-groups-prefix"] ?? "")
            mappings["groups"] = ["claim": .string(groups), "prefix": prefix]
        }
        let rules: [JSON] = requiredClaims.map { pair in
            let key = String(pair.prefix { $0 != "=" })
            let value = String(pair.dropFirst(key.count + 1))
            return ["claim": .string(key), "requiredValue": .string(value)]
        }
        file["jwt"] = [
            ["issuer": issuer, "claimMappings": mappings, "claimValidationRules": .array(rules)]
        ]
        return file
    }

    /// The AuthorizationConfiguration that `--authorization-mode` stands for.
    func authorization() throws(ConfigurationError) -> JSON {
        var webhook: JSON = ["timeout": "30s", "failurePolicy": "NoOpinion"]
        webhook["subjectAccessReviewVersion"] = .string(
            try version("authorization-webhook-version"))
        let path: JSON = .string(values["authorization-webhook-config-file"] ?? "")
        webhook["connectionInfo"] = ["type": "KubeConfigFile", "kubeConfigFile": path]
        for word in ["Authorized", "Unauthorized"] {
            let flag: Setting = self["authorization-webhook-cache-\(word.lowercased())-ttl"]
            webhook["cache\(word)Requests"] = .bool(try flag.milliseconds() != 0)
            webhook[word.lowercased() + "TTL"] = flag.json
        }
        let all: [JSON] = (values["authorization-mode"] == nil ? ["Node", "RBAC"] : modes).map {
            var entry: JSON = ["type": .string($0), "name": .string($0.lowercased())]
            if $0 == "Webhook" { entry["webhook"] = webhook }
            return entry
        }
        return [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
            "authorizers": .array(all),
        ]
    }

    func version(_ flag: String) throws(ConfigurationError) -> String {
        self[flag].exists ? try self[flag].choice("v1", "v1beta1") : "v1beta1"
    }
}
