public import Basics
import Crypto
import Documents
import FoundationEssentials
import Objects

/// The keys that encrypt Secrets at rest. The first one encrypts, and all of them decrypt.
/// See docs/internals/formats/stored-object.md.
public struct SecretKeys: Sendable {
    private static let idBytes = 4
    private static let saltBytes = 16

    private var keys: [(id: Bytes, secret: Bytes)] = []

    /// One line of a key file.
    public static func generate() -> String { Base64.encode(random(32)) }

    /// Each line is 32 bytes in Base64.
    public init(file text: String) throws(ConfigurationError) {
        for (index, line) in text.split(whereSeparator: \.isNewline).enumerated() {
            guard let secret = try? Base64.decode(String(line)).get(), secret.count == 32 else {
                throw ConfigurationError("key \(index + 1) is not 32 bytes in Base64")
            }
            keys.append((Bytes(SHA256.hash(data: secret).prefix(Self.idBytes)), secret))
        }
        if keys.isEmpty { throw ConfigurationError("there is no key in the file") }
    }

    /// The store key is authenticated, so a value cannot be moved to another name.
    package func seal(_ value: Bytes, at key: Bytes) -> Bytes? {
        let salt: Bytes = Self.random(Self.saltBytes)
        let derived: SymmetricKey = Self.derive(keys[0].secret, salt)
        guard let box = try? AES.GCM.seal(value, using: derived, authenticating: key).combined
        else {
            return nil
        }
        var body: Bytes = keys[0].id + salt
        body.append(contentsOf: box)
        return StoredValue.sealed(body)
    }

    /// Nil unless the value is sealed with one of these keys.
    package func open(_ value: Bytes, at key: Bytes) -> Bytes? {
        guard let stored = try? StoredValue(value), stored.isSealed else { return nil }
        let rest: ArraySlice<UInt8> = stored.body.dropFirst(Self.idBytes)
        guard let box = try? AES.GCM.SealedBox(combined: rest.dropFirst(Self.saltBytes))
        else {
            return nil
        }
        for candidate in keys where stored.body.starts(with: candidate.id) {
            let derived = Self.derive(candidate.secret, Bytes(rest.prefix(Self.saltBytes)))
            if let plain = try? AES.GCM.open(box, using: derived, authenticating: key) {
                return Bytes(plain)
            }
        }
        return nil
    }

    func isCurrent(_ stored: StoredValue) -> Bool {
        stored.isSealed && stored.body.starts(with: keys[0].id)
    }

    /// A key for each value lifts AES-GCM's limit on messages with random nonces.
    private static func derive(_ secret: Bytes, _ salt: Bytes) -> SymmetricKey {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: secret), salt: salt, outputByteCount: 32)
    }

    private static func random(_ count: Int) -> Bytes {
        let key = SymmetricKey(size: SymmetricKeySize(bitCount: 8 * count))
        return unsafe key.withUnsafeBytes { unsafe Bytes($0) }
    }
}
