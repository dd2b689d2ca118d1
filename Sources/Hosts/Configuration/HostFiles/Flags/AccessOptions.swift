package import Audit
import Basics
import Documents
package import Host
package import Logging
package import SignIn
import Supervisor
import Tokens

/// Settings of sign-in, the audit log and of Secret encryption.
package struct AccessOptions: Codable, Sendable, Equatable {
    package var auditLogPath: String?
    package var auditPolicyPath: String?
    package var auditLogMegabytesMax: Int = 100
    package var auditLogBackups: Int = 10
    package var encryptsSecrets: Bool = false
    package var signIn: SignInFlags = SignInFlags()

    package init() {}

    /// Throws for a file that no server could start with, so that a start fails once and not in
    /// every restart of every server.
    package func checkFiles() throws(HostError) {
        _ = (try openAuditLog(.process), try openSignIn(.process))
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
