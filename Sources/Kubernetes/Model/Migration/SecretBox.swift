import Basics

/// Decrypts NaCl's secretbox (XSalsa20), which swift-crypto lacks.
///
/// The Poly1305 tag is not checked: a snapshot's hash covers damage, and a wrong key gives bytes
/// that are no object. It is only for reading a file that its owner trusts.
enum SecretBox {
    /// The box is a nonce of 24 bytes, a tag of 16, and the ciphertext. The key has 32 bytes.
    static func decrypt(_ box: Bytes, key: Bytes) -> Bytes? {
        guard box.count >= 40 else { return nil }
        let nonce: [UInt32] = words(Bytes(box[..<24]))
        let mixed: [UInt32] = rounds(state(words(key), Array(nonce[..<4])))
        let subkey: [UInt32] = [0, 5, 10, 15, 6, 7, 8, 9].map { mixed[$0] }
        // The first 32 bytes of the stream are the tag's key.
        var text = Bytes(repeating: 0, count: 32) + box[40...]
        for start in stride(from: 0, to: text.count, by: 64) {
            let input: [UInt32] = state(subkey, [nonce[4], nonce[5], UInt32(start / 64), 0])
            let block: [UInt32] = zip(rounds(input), input).map { $0 &+ $1 }
            for offset in 0..<min(64, text.count - start) {
                let word: UInt32 = block[offset / 4] >> UInt32(offset % 4 * 8)
                text[start + offset] ^= UInt8(truncatingIfNeeded: word)
            }
        }
        return Bytes(text[32...])
    }

    private static func words(_ bytes: Bytes) -> [UInt32] {
        stride(from: 0, to: bytes.count, by: 4).map { start in
            bytes[start..<start + 4].reversed().reduce(0) { $0 << 8 | UInt32($1) }
        }
    }

    private static let constants: [UInt32] = words(Bytes("expand 32-byte k".utf8))

    private static func state(_ key: [UInt32], _ input: [UInt32]) -> [UInt32] {
        let parts: [ArraySlice<UInt32>] = [
            constants[0...0], key[..<4], constants[1...1], input[...], constants[2...2], key[4...],
            constants[3...3],
        ]
        return Array(parts.joined())
    }

    /// The columns, then the rows.
    private static let quarters: [[Int]] = [
        [0, 4, 8, 12], [5, 9, 13, 1], [10, 14, 2, 6], [15, 3, 7, 11],
        [0, 1, 2, 3], [5, 6, 7, 4], [10, 11, 8, 9], [15, 12, 13, 14],
    ]
    private static let rotations: [UInt32] = [7, 9, 13, 18]

    private static func rounds(_ input: [UInt32]) -> [UInt32] {
        var state: [UInt32] = input
        for _ in 0..<10 {
            for quarter in quarters {
                for (step, bits) in rotations.enumerated() {
                    let sum: UInt32 = state[quarter[step]] &+ state[quarter[(step + 3) % 4]]
                    state[quarter[(step + 1) % 4]] ^= sum << bits | sum >> (32 - bits)
                }
            }
        }
        return state
    }
}
