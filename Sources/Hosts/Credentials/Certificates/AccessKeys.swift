import Basics
import Encryption
import Glibc
package import Host
package import HostFiles
package import Logging
package import PKI
package import Store
package import Tokens

/// The keys for tokens, Secrets and certificate requests. All servers of a cluster share them.
package struct AccessKeys {
    package let directory: DataDirectory

    package init(directory: DataDirectory) {
        self.directory = directory
    }

    private var tokenKeyPath: String { directory.pkiPath + "/service-account.key" }
    private var secretKeysPath: String { directory.pkiPath + "/secrets.keys" }
    private var frontProxyPath: String { directory.pkiPath + "/front-proxy-ca.pem" }

    /// Creates the key at its first use.
    package func tokenKey() throws(HostError) -> TokenKey {
        if !Files.mayExist(tokenKeyPath) { try create(tokenKeyPath, TokenKey().pem) }
        return try require(storedTokenKey(), at: tokenKeyPath)
    }

    /// Creates the CA at its first use. Certificate and key are one file, so that servers that
    /// start together agree on both.
    package func frontProxyAuthority() throws -> CertificateAuthority {
        if !Files.mayExist(frontProxyPath) {
            let made = try CertificateAuthority.create(
                commonName: "martlet-front-proxy-ca", now: .now())
            try create(frontProxyPath, made.pair.certificatePEM + "\n" + made.pair.keyPEM)
        }
        return try require(storedFrontProxyAuthority(), at: frontProxyPath)
    }

    /// Throws if one of the keys is there but unreadable. It creates none.
    func requireReadable() throws(HostError) {
        _ = try storedTokenKey().get()
        _ = try storedSecretKeys().get()
        _ = try storedFrontProxyAuthority().get()
    }

    private func storedTokenKey() -> StateFile<TokenKey> {
        StateFile<TokenKey>(text: tokenKeyPath) { text in
            guard let key = try? TokenKey(pem: text) else {
                throw HostError("not a private key of RSA, P-256 or P-384 in PEM")
            }
            return key
        }.advising(
            "restore it, or remove it to get a new key, which invalidates all ServiceAccount tokens"
        )
    }

    private func storedSecretKeys() -> StateFile<SecretKeys> {
        StateFile<SecretKeys>(text: secretKeysPath) { try SecretKeys(file: $0) }
    }

    private func storedFrontProxyAuthority() -> StateFile<CertificateAuthority> {
        StateFile<CertificateAuthority>(text: frontProxyPath) { text in
            let lines: [Substring] = text.split(separator: "\n")
            let end: Int = lines.firstIndex(of: "-----END CERTIFICATE-----").map { $0 + 1 } ?? 0
            let pair = CertificatePair(
                certificatePEM: lines[..<end].joined(separator: "\n"),
                keyPEM: lines[end...].joined(separator: "\n"))
            guard let authority = try? CertificateAuthority(pair: pair) else {
                throw HostError("not a CA certificate followed by its key")
            }
            return authority
        }.advising("restore it, or remove it to get a new one")
    }

    private func require<Key>(_ file: StateFile<Key>, at path: String) throws(HostError) -> Key {
        guard let key = try file.get() else { throw HostError("\(path) is missing") }
        return key
    }

    package func authority() throws -> CertificateAuthority {
        let base: String = directory.pkiPath + "/api-ca"
        return try CertificateAuthority(
            pair: try CertificateFiles.pair(certificate: base + ".crt", key: base + ".key"))
    }

    /// The store as Kubernetes components use it. It encrypts Secrets once the key file exists.
    package func objectStore(
        _ store: any Store, _ options: AccessOptions, _ log: Logger
    ) async throws(HostError) -> any Store {
        let path: String = secretKeysPath
        // Asked first, because another server may be creating the file and encrypting now.
        let wasUsed: Bool = await EncryptingStore.wasUsed(on: store)
        if !Files.mayExist(path) {
            guard !wasUsed else {
                throw HostError("Secrets are encrypted, but \(path) is missing: restore it")
            }
            guard options.encryptsSecrets else { return store }
            try create(path, SecretKeys.generate())
        }
        let keys: SecretKeys = try require(storedSecretKeys(), at: path)
        let encrypting = EncryptingStore(store, keys: keys)
        Task { await Self.encryptExisting(encrypting, log) }
        return encrypting
    }

    private static func encryptExisting(_ store: EncryptingStore, _ log: Logger) async {
        while true {
            do {
                let (rewritten, unreadable) = try await store.encryptExisting()
                return log.info(
                    "Secret encryption: \(rewritten) rewritten, \(unreadable) without a key")
            } catch {
                log.warning("Secret encryption will try again: \(error.message)")
                try? await Task.sleep(for: .seconds(30))
            }
        }
    }

    /// Never replaces a file, so servers that start together agree on one key.
    package func create(_ path: String, _ text: String) throws(HostError) {
        let temporary: String = "\(path).\(getpid())"
        try Files.save(temporary, text: text + "\n", mode: 0o600)
        defer { Files.remove(temporary) }
        if unsafe link(temporary, path) != 0, errno != EEXIST {
            throw Files.failure("cannot write", path)
        }
        try Files.syncFolder(of: path)
    }
}
