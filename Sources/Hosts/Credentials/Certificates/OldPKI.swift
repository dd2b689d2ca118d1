package import Basics
package import Host
package import HostFiles
import PKI
import Tokens

/// The CAs and the signing key of a cluster that moves in, from kubeadm's `/etc/kubernetes/pki` or
/// k3s's `/var/lib/rancher/k3s/server/tls`. All calls block.
package struct OldPKI {
    /// The names of the files, those of pairs without `.crt` and `.key`.
    private struct Layout {
        let serverCA: String
        let clientCA: String
        let frontProxyCA: String
        let serverCertificate: String
        /// The first that exists signs tokens, and the last verifies them.
        let tokenKeys: [String]
    }

    private static let layouts: [Layout] = [
        Layout(
            serverCA: "ca", clientCA: "ca", frontProxyCA: "front-proxy-ca",
            serverCertificate: "apiserver.crt", tokenKeys: ["sa.key"]),
        Layout(
            serverCA: "server-ca", clientCA: "client-ca", frontProxyCA: "request-header-ca",
            serverCertificate: "serving-kube-apiserver.crt",
            tokenKeys: ["service.current.key", "service.key"]),
    ]
    /// The last is where k3s has it.
    private static let encryptionFiles: [String] = [
        "encryption-config.yaml", "encryption-config.json", "../cred/encryption-config.json",
    ]

    /// The names and addresses in the old API server's certificate.
    package let serverNames: [String]
    /// Of kube-apiserver's EncryptionConfiguration, if there is one.
    package let encryptionPath: String?
    /// By their names in `pki`.
    private var files: [String: String] = [:]
    private var tokenKeys: AccessOptions = AccessOptions()

    /// Reads and checks all that is kept.
    package init(folder: String, now: WallTime) throws {
        let present: [String] = try Files.names(folder)
        guard let layout = Self.layouts.first(where: { present.contains($0.serverCA + ".crt") })
        else {
            throw HostError(
                "--old-pki \(folder) has neither kubeadm's ca.crt nor k3s's server-ca.crt")
        }
        serverNames = CertificatePair.serverNames(
            in: try Files.readTextIfPresent("\(folder)/\(layout.serverCertificate)") ?? "")
        encryptionPath = Self.encryptionFiles.map { "\(folder)/\($0)" }.first(where: Files.exists)

        // The first certificate signs. k3s's clients have theirs from a CA of their own.
        var trusted: [String] = []
        for name in [layout.serverCA, layout.clientCA] {
            let text: String = try CertificateFiles.authority("\(folder)/\(name).crt")
            trusted += CertificateFiles.certificates(in: text).filter { !trusted.contains($0) }
        }
        files["api-ca.crt"] = trusted.joined()
        files["api-ca.key"] = try Self.authority("\(folder)/\(layout.serverCA)", now: now).keyPEM
        if present.contains(layout.frontProxyCA + ".key") {
            let pair: CertificatePair = try Self.authority(
                "\(folder)/\(layout.frontProxyCA)", now: now)
            files["front-proxy-ca.pem"] = pair.certificatePEM + pair.keyPEM
        }

        let paths: [String] = layout.tokenKeys.map { "\(folder)/\($0)" }
        let signing: String = paths.first(where: Files.exists) ?? paths[0]
        for path in [paths[paths.count - 1], signing] {
            let text: String = try Files.loadText(path)
            do {
                files["service-account.key"] = try TokenKeyRing(pem: text).signing.pem + "\n"
            } catch {
                throw HostError("\(path): \(error)")
            }
        }
        tokenKeys.verifyingKeyPaths = paths.suffix(1)
    }

    /// Gives them to a directory that has no keys yet.
    package func install(in directory: DataDirectory) throws(HostError) {
        try directory.install(files.mapValues { Bytes($0.utf8) })
        try AccessKeys(directory: directory).rotateTokenKeys(tokenKeys)
    }

    private static func authority(_ base: String, now: WallTime) throws -> CertificatePair {
        let pair = try CertificateFiles.pair(certificate: base + ".crt", key: base + ".key")
        if let reason = CertificatePair.invalidity(pair.certificatePEM, at: now) {
            throw HostError("\(base).crt \(reason)")
        }
        return pair
    }
}
