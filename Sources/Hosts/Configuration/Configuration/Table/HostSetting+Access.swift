import HostFiles
import SignIn

extension HostSetting {
    /// The settings of the audit log, of Secret encryption and of sign-in.
    static let ofAccess: [HostSetting] = section(
        .access, (audit + accounts + identity).map { $0.of(.sharedForServers).needs(.controlPlane) }
    )

    private static let audit: [HostSetting] = [
        HostSetting(
            "audit-log-path", \.kubernetes.access.auditLogPath, .file,
            "Write an audit log of API requests to this file."),
        HostSetting(
            "audit-policy-file", \.kubernetes.access.auditPolicyPath, .file,
            "An audit Policy. (default: the metadata of every request)"),
        HostSetting(
            "audit-log-maxsize", \.kubernetes.access.auditLogMegabytesMax, auditLimit.named("MiB"),
            "The size at which the audit log is rotated."
        ).byDefault("100").needs(.auditLog),
        HostSetting(
            "audit-log-maxbackup", \.kubernetes.access.auditLogBackups, auditLimit.named("count"),
            "How many rotated audit logs are kept."
        ).byDefault("10").needs(.auditLog),
        HostSetting(
            "secrets-encryption", \.kubernetes.access.encryptsSecrets, .toggle,
            "Encrypt Secrets in the store. Stays on for the data directory."
        ).kept { $0.hasSecretsKey ? ["true"] : [] },
    ]

    private static let accounts: [HostSetting] = [
        HostSetting(
            "service-account-issuer", \.kubernetes.network.tokenIssuers,
            FlagSyntax<String>.one(issuer) { " is a URL or a name without spaces, not \($0)" }
                .named("url").each,
            "Issuer of ServiceAccount tokens. Repeat it for earlier ones, which stay valid."
        ).needs(.supervisor).kept { try $0.network.tokenIssuers ?? [] }
            .forgotten { $0.network?.tokenIssuers = nil },
        HostSetting(
            "service-account-signing-key-file", \.kubernetes.access.signingKeyPath, .file,
            "A private key that signs ServiceAccount tokens from now on."
        ).needs(.supervisor),
        HostSetting(
            "service-account-key-file", \.kubernetes.access.verifyingKeyPaths,
            FlagSyntax<String>.file.each,
            "Private keys that verify tokens beside the signing key. Repeatable."
                + " (default: all earlier keys)"
        ).needs(.supervisor),
        HostSetting(
            "admission-control-config-file", \.kubernetes.access.admissionPath, .file,
            "An AdmissionConfiguration with the default Pod Security levels."),
    ]

    /// Most of these have kube-apiserver's names.
    private static let identity: [HostSetting] = [
        signIn(
            "authentication-config", "file",
            "An AuthenticationConfiguration: OIDC issuers and anonymous access."),
        signIn(
            "authorization-config", "file",
            "An AuthorizationConfiguration: the chain of authorizers."),
        signIn("anonymous-auth", "bool", "Serve requests without credentials. (default: true)"),
        signIn("oidc-issuer-url", "url", "An OIDC issuer, in place of --authentication-config."),
        signIn("oidc-client-id", "id", "The audience that its tokens must have."),
        signIn("oidc-ca-file", "file", "The CA of the issuer. (default: the host's CAs)"),
        signIn("oidc-username-claim", "claim", "The claim with the user name. (default: sub)"),
        signIn(
            "oidc-username-prefix", "text",
            "Precedes user names; - for none. (default: ISSUER#, except for email)"),
        signIn("oidc-groups-claim", "claim", "The claim with the groups."),
        signIn("oidc-groups-prefix", "text", "Precedes group names."),
        HostSetting(
            "oidc-required-claim", \.kubernetes.access.signIn.requiredClaims,
            .texts.named("key=value"), "A claim that tokens must have. Repeatable."),
        signIn(
            "oidc-signing-algs", "names", "Accepted signatures, comma-separated. (default: RS256)"),
        signIn(
            "authentication-token-webhook-config-file", "file",
            "A kubeconfig for a webhook that reviews bearer tokens."),
        signIn(
            "authentication-token-webhook-cache-ttl", "duration",
            "How long its answers are kept. (default: 2m)"),
        signIn(
            "authentication-token-webhook-version", "version",
            "Its version of TokenReview. (default: v1beta1)"),
        signIn(
            "authorization-mode", "names",
            "Authorizers in order, comma-separated. (default: Node,RBAC)"),
        signIn(
            "authorization-webhook-config-file", "file",
            "A kubeconfig for the authorizer Webhook."),
        signIn(
            "authorization-webhook-cache-authorized-ttl", "duration",
            "How long its permissions are kept. (default: 5m)"),
        signIn(
            "authorization-webhook-cache-unauthorized-ttl", "duration",
            "How long its refusals are kept. (default: 30s)"),
        signIn(
            "authorization-webhook-version", "version",
            "Its version of SubjectAccessReview. (default: v1beta1)"),
        signIn(
            "dashboard-oidc-client-id", "id",
            "The dashboard's OIDC client. (default: the first audience)"
        ).needs(.dashboard),
        signIn(
            "dashboard-oidc-client-secret-file", "file",
            "That client's secret, unless it is a public client."
        ).needs(.dashboard),
        signIn(
            "dashboard-oidc-scopes", "names", "Its scopes beside openid. (default: email,profile)"
        ).needs(.dashboard),
    ]

    private static var auditLimit: FlagSyntax<Int> {
        .integer(1...1_000_000) { _ in " must be between 1 and 1000000" }
    }

    private static func issuer(_ text: String) -> String? {
        let isPlain: Bool = text.utf8.allSatisfy { (0x21...0x7e).contains($0) }
        return isPlain && (1...512).contains(text.utf8.count) ? text : nil
    }

    private static func signIn(_ name: String, _ valueName: String, _ help: String) -> HostSetting {
        let syntax: FlagSyntax<String> = valueName == "file" ? .file : .text.named(valueName)
        return HostSetting(name, \.kubernetes.access.signIn[flag: name], syntax, help)
    }
}

extension SignInFlags {
    /// An empty value counts as none.
    fileprivate subscript(flag name: String) -> String {
        get { values[name] ?? "" }
        set { values[name] = newValue.isEmpty ? nil : newValue }
    }
}
