package import Audit
import Basics
import Documents
package import Host
package import Logging
package import SignIn
import Supervisor
package import Tokens

/// Settings of sign-in, the audit log and of Secret encryption.
package struct AccessOptions: Codable, Sendable, Equatable {
    package var auditLogPath: String?
    package var auditPolicyPath: String?
    package var auditLogMegabytesMax: Int = 100
    package var auditLogBackups: Int = 10
    package var encryptsSecrets: Bool = false
    package var signIn: SignInFlags = SignInFlags()
    package var signingKeyPath: String?
    package var verifyingKeyPaths: [String]?
    package var admissionPath: String?

    package init() {}

    /// Throws for a file that no server could start with, so that a start fails once and not in
    /// every restart of every server.
    package func checkFiles() throws(HostError) {
        _ = (try openAuditLog(.process), try openSignIn(.process), try readTokenKeys())
    }

    /// The keys for ServiceAccount tokens, as far as flags name them.
    package func readTokenKeys() throws(HostError) -> (signing: TokenKey?, verifying: [TokenKey]?) {
        func read(_ path: String, _ flag: String) throws(HostError) -> TokenKeyRing {
            let text: String = try Files.loadText(path)
            do { return try TokenKeyRing(pem: text) } catch {
                throw HostError("--\(flag) \(path): \(error)")
            }
        }
        var (signing, verifying): (TokenKey?, [TokenKey]) = (nil, [])
        if let signingKeyPath {
            signing = try read(signingKeyPath, "service-account-signing-key-file").signing
        }
        for path in verifyingKeyPaths ?? [] {
            verifying += try read(path, "service-account-key-file").all
        }
        return (signing, verifying.isEmpty ? nil : verifying)
    }

    /// Nil if no flag asks for it.
    package func openSignIn(_ log: Logger) throws(HostError) -> SignInService? {
        guard !signIn.isEmpty else { return nil }
        do {
            return try SignInService(signIn, ownIssuer: TokenClaims.issuer, log: log)
        } catch {
            throw HostError(error.description)
        }
    }

    package func openAuditLog(_ log: Logger) throws(HostError) -> AuditLog? {
        guard let auditLogPath else { return nil }
        var policy = AuditPolicy()
        if let auditPolicyPath {
            let bytes: Bytes = try Files.load(auditPolicyPath)
            do {
                // The policy judges its values first, because it can name the rule.
                policy = try AuditPolicy(try ConfigDocument.parse(bytes, allowsProse: true))
                _ = try ConfigDocument.parse(bytes)
            } catch {
                let remark: String = error is JSONError ? "" : UserDocument.remark(on: bytes)
                throw HostError("--audit-policy-file \(auditPolicyPath): \(error)\(remark)")
            }
        }
        do {
            // The rotation renames the file, which must not be a link to it.
            return try AuditLog(
                path: Files.resolved(auditLogPath) ?? auditLogPath, policy: policy,
                bytesMax: auditLogMegabytesMax << 20, backups: auditLogBackups, log: log)
        } catch {
            throw HostError("--audit-log-path: \(error)")
        }
    }
}
