package import Basics
import CSodium

/// NaCl's secretbox, which swift-crypto lacks.
package enum SecretBox {
    /// The box has a random nonce. Nil unless the key has 32 bytes.
    package static func encrypt(_ text: Bytes, key: Bytes) -> Bytes? {
        guard key.count == crypto_secretbox_keybytes(), sodium_init() >= 0 else { return nil }
        let nonce: Bytes = (0..<crypto_secretbox_noncebytes()).map { _ in .random(in: 0...255) }
        var sealed = Bytes(repeating: 0, count: text.count + crypto_secretbox_macbytes())
        guard unsafe crypto_secretbox_easy(&sealed, text, UInt64(text.count), nonce, key) == 0
        else { return nil }
        return nonce + sealed
    }

    /// The box is a nonce, a tag and the ciphertext. Nil if it is altered or the key is wrong.
    static func decrypt(_ box: Bytes, key: Bytes) -> Bytes? {
        let nonce = Bytes(box.prefix(crypto_secretbox_noncebytes()))
        let sealed = Bytes(box.dropFirst(nonce.count))
        guard key.count == crypto_secretbox_keybytes(), sealed.count >= crypto_secretbox_macbytes(),
            sodium_init() >= 0
        else { return nil }
        var text = Bytes(repeating: 0, count: sealed.count)
        guard
            unsafe crypto_secretbox_open_easy(&text, sealed, UInt64(sealed.count), nonce, key) == 0
        else { return nil }
        return text.dropLast(crypto_secretbox_macbytes())
    }
}
