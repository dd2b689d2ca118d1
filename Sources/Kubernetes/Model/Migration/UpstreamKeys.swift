public import Basics
import Crypto
import CryptoExtras
import Documents
import FoundationEssentials

/// The keys in one of kube-apiserver's EncryptionConfiguration files.
public struct UpstreamKeys: Sendable {
    private struct Key: Sendable {
        let provider: String
        /// What the values that it encrypted start with.
        let prefix: Bytes
        let secret: Bytes
    }

    /// The providers whose keys are in the file; those of `kms` are not.
    static let providers: [String] = ["aescbc", "aesgcm", "secretbox"]

    private var keys: [Key] = []

    /// Reads YAML or JSON. Errors never quote a key.
    public init(configuration: Bytes) throws(MigrationError) {
        let expected: String = "not an EncryptionConfiguration in YAML or JSON"
        let json: JSON
        do { json = try ConfigDocument.parse(configuration) } catch {
            throw MigrationError("\(expected): \(error)")
        }
        guard json["kind"] == "EncryptionConfiguration" else { throw MigrationError(expected) }
        let entries: [JSON] = (json["resources"]?.elements ?? []).flatMap {
            $0["providers"]?.elements ?? []
        }
        for provider in Self.providers {
            for key in entries.flatMap({ $0.path(provider, "keys")?.elements ?? [] }) {
                let name: String = key["name"]?.stringValue ?? ""
                let sizes: [Int] = provider == "secretbox" ? [32] : [16, 24, 32]
                guard let secret = try? Base64.decode(key["secret"]?.stringValue ?? "").get(),
                    sizes.contains(secret.count)
                else {
                    throw MigrationError(
                        "the \(provider) key \"\(name)\" is not Base64 of \(sizes) bytes")
                }
                let prefix = Bytes("k8s:enc:\(provider):v1:\(name):".utf8)
                keys.append(Key(provider: provider, prefix: prefix, secret: secret))
            }
        }
    }

    /// The object in an encrypted value; nil if no key gives one. Two resources may have different
    /// keys of the same name, so all are tried.
    package func open(_ value: Bytes, at storeKey: Bytes) -> Bytes? {
        for key in keys where value.hasPrefix(key.prefix) {
            let box = Bytes(value.dropFirst(key.prefix.count))
            guard let plain = try? Self.decrypt(box, key, storeKey),
                plain.hasPrefix(Bytes("k8s\0".utf8)) || (try? JSON.parse(plain))?.objectValue != nil
            else { continue }
            return plain
        }
        return nil
    }

    private static func decrypt(_ box: Bytes, _ key: Key, _ storeKey: Bytes) throws -> Bytes? {
        let secret = SymmetricKey(data: key.secret)
        switch key.provider {
        case "aesgcm":
            let sealed = try AES.GCM.SealedBox(combined: box)
            return Bytes(try AES.GCM.open(sealed, using: secret, authenticating: storeKey))
        case "aescbc":
            guard box.count >= 32, box.count.isMultiple(of: 16) else { return nil }
            let vector = try AES._CBC.IV(ivBytes: box.prefix(16))
            return Bytes(try AES._CBC.decrypt(Bytes(box.dropFirst(16)), using: secret, iv: vector))
        default: return SecretBox.decrypt(box, key: key.secret)
        }
    }
}
