import Basics
package import HTTP
package import Host
package import Logging
package import PKI
import Processes

/// Certificates looked at where the names of their files are known: the TLS library knows none.
package enum CertificateFiles {
    /// What this process shows of itself. Others may be put in the files' place while it runs.
    package static func shown(
        certificate: String, key: String
    ) throws(HostError) -> TLSCertificate {
        do throws(HTTPError) {
            return try FolderLock.reading(key) { () throws(HTTPError) in
                try TLSCertificate(chainPath: certificate, keyPath: key, log: .process)
            }
        } catch {
            let named: String = error.message.contains(certificate) ? certificate : key
            throw HostError(error.message + remark(on: named))
        }
    }

    private static func remark(on path: String) -> String {
        UserFile.remark(on: (try? Files.read(path)) ?? [])
    }

    /// What a replica shows on a port where the other side is of the same authority.
    ///
    /// - Parameters:
    ///   - name: of the pair in the replica's folder.
    ///   - authority: that it and the other side's certificates must come from.
    ///   - warn: is told what the other side will not take; a clock that is put right may mend it.
    package static func own(
        _ folder: String, _ replica: String, _ name: String, authority: String,
        log: Logger
    ) throws(HostError) -> (certificate: TLSCertificate, authorityPEM: String) {
        let path = "\(folder)/\(replica)/\(name).crt"
        let certificate = try shown(certificate: path, key: "\(folder)/\(replica)/\(name).key")
        let pair = CertificatePair(
            certificatePEM: certificate.pair.chainPEM, keyPEM: certificate.pair.keyPEM)
        let authorityPath = "\(folder)/\(authority).crt"
        let authorityPEM = try self.authority(authorityPath)
        guard pair.isSigned(by: authorityPEM) else {
            throw HostError("\(path) is not signed by \(authorityPath)")
        }
        for (path, text) in [(path, pair.certificatePEM), (authorityPath, authorityPEM)] {
            if let reason = CertificatePair.invalidity(text, at: .now()) {
                log.warning("\(path) \(reason): peers and clients will reject it")
            }
        }
        return (certificate, authorityPEM)
    }

    /// What a port of a replica needs.
    package static func server(
        _ folder: String, _ replica: String, _ name: String, authority: String,
        clientCertificates: TLSServerOptions.ClientCertificates = .optional,
        log: Logger
    ) throws(HostError) -> TLSServerOptions {
        let (certificate, authorityPEM) = try own(
            folder, replica, name, authority: authority, log: log)
        return TLSServerOptions(
            certificate: certificate, clientAuthorityPEM: authorityPEM,
            clientCertificates: clientCertificates)
    }

    /// Two files that belong together, of whoever signs with them.
    package static func pair(
        certificate: String, key: String
    ) throws(HostError) -> CertificatePair {
        // During a rotation the file also has the CA that does not sign.
        let (text, keyText): (String, String) = try FolderLock.reading(key) {
            () throws(HostError) in (try Files.loadText(certificate), try Files.loadText(key))
        }
        let pair = CertificatePair(
            certificatePEM: certificates(in: text).first ?? text, keyPEM: keyText)
        do throws(CertificatePair.Flaw) {
            try pair.check()
        } catch {
            switch error {
            case .certificate:
                throw HostError(
                    "\(certificate) is not a certificate in PEM" + remark(on: certificate))
            case .key: throw HostError("\(key) is not a private key in PEM" + remark(on: key))
            case .foreignKey: throw HostError("\(key) is not the key of \(certificate)")
            }
        }
        return pair
    }

    /// The PEM blocks of a text, each ending in a newline.
    package static func certificates(in text: String) -> [String] {
        var blocks: [String] = []
        var block: String = ""
        for line in text.split(whereSeparator: \.isNewline) {
            if line.hasPrefix("-----BEGIN CERTIFICATE") { block = "" }
            block += line + "\n"
            if line.hasPrefix("-----END CERTIFICATE") { blocks.append(block) }
        }
        return blocks
    }

    package static func authority(_ path: String) throws(HostError) -> String {
        let text = try Files.loadText(path)
        guard CertificatePair.isCertificate(text) else {
            throw HostError("\(path) is not a certificate in PEM" + remark(on: path))
        }
        return text
    }
}
