import Basics

/// Values like those of encrypted Secrets: the provider's prefix, and then random bytes that have
/// nothing in common with any other version.
struct EncryptedValues: ObjectValues {
    private static let prefix: Bytes = Bytes("k8s:enc:aesgcm:v1:bench:".utf8)

    let valueBytes: Int

    func value(_ number: Int, version: UInt64) -> Bytes {
        var random = SeededRandom(UInt64(number), version)
        var value = Bytes(repeating: 0, count: (valueBytes + 7) / 8 * 8)
        unsafe value.withUnsafeMutableBytes { bytes in
            for place in stride(from: 0, to: bytes.count, by: 8) {
                unsafe bytes.storeBytes(of: random.next(), toByteOffset: place, as: UInt64.self)
            }
        }
        value.removeLast(value.count - valueBytes)
        value.replaceSubrange(0..<Self.prefix.count, with: Self.prefix)
        return value
    }
}
