import Basics
package import ClusterSettings
import Crypto
import Documents
import Encryption
import Host
package import HostFiles

/// Encrypts the backup destinations and the repository's password for the store.
///
/// The key is derived from the one that signs tokens. All servers of every release share that, and
/// a restored cluster has it, but no agent, copy or bare snapshot does.
package struct SettingsSeal: Sendable {
    private let keys: SecretKeys?

    /// Blocks.
    package init(_ directory: DataDirectory) throws {
        keys = try StateFile(text: directory.pkiPath + "/service-account.key").get().map { pem in
            let key = HKDF<SHA256>.deriveKey(
                inputKeyMaterial: SymmetricKey(data: Bytes(pem.filter { !$0.isWhitespace }.utf8)),
                info: Bytes("martlet settings".utf8), outputByteCount: 32)
            return try SecretKeys(
                file: Base64.encode(unsafe key.withUnsafeBytes { unsafe Bytes($0) }))
        }
    }

    /// Throws rather than leave a value readable.
    package func sealing(_ settings: StoredSettings) throws -> StoredSettings {
        try settings.mappingConfidential { setting, text in
            guard !text.hasPrefix(Setting.sealedPrefix) else { return text }
            guard let box = keys?.seal(Bytes(text.utf8), at: Bytes(setting.rawValue.utf8)) else {
                throw HostError(
                    "cannot encrypt \(setting.rawValue) without pki/service-account.key")
            }
            return Setting.sealedPrefix + Base64.encode(box)
        }
    }

    /// A value that another cluster has sealed stays as it is.
    package func opening(_ settings: StoredSettings) -> StoredSettings {
        settings.mappingConfidential { setting, text in
            guard text.hasPrefix(Setting.sealedPrefix),
                let box = try? Base64.decode(String(text.dropFirst(Setting.sealedPrefix.count)))
                    .get(),
                let plain = keys?.open(box, at: Bytes(setting.rawValue.utf8))
            else { return text }
            return String(decoding: plain, as: UTF8.self)
        }
    }
}

extension DataDirectory {
    /// The same for a cluster and for those that are restored from it, which share the key that
    /// signs tokens. Nil without that key. Blocks.
    package func clusterMark() throws -> String? {
        try Files.readTextIfPresent(pkiPath + "/service-account.key").map { pem in
            Base64.encode(
                Bytes(SHA256.hash(data: Bytes(pem.filter { !$0.isWhitespace }.utf8)).prefix(9)))
        }
    }
}
