import Basics
import CCrypt
import Crypto
import Documents
import RE2

/// Checks passwords against the hashes that `htpasswd` writes.
enum PasswordHash {
    /// The costs are limited, because one check occupies a thread that all routes share.
    private static let supported: RegularExpression? = try? RegularExpression(
        #"^(\{SHA\}.+|\$2[aby]\$(0\d|1[0-4])\$.+|\$(apr1|[156])(\$rounds=\d{1,6})?\$[^$=]+\$.+)$"#)

    static func isSupported(_ hash: String) -> Bool { supported?.matches(hash) == true }

    static func verify(_ password: Bytes, _ hash: String) -> Bool {
        guard isSupported(hash), password.count <= 256, !password.contains(0) else { return false }
        let computed: String
        if hash.hasPrefix("{SHA}") {
            computed = "{SHA}" + Base64.encode(Bytes(Insecure.SHA1.hash(data: password)))
        } else if hash.hasPrefix("$apr1$") {
            let salt = Bytes(hash.utf8.dropFirst(6).prefix { $0 != 0x24 }.prefix(8))
            computed = apacheMD5(password, salt: salt)
        } else {
            let data: UnsafeMutablePointer<crypt_data> = .allocate(capacity: 1)
            unsafe data.initialize(to: crypt_data())
            defer { unsafe data.deallocate() }
            let phrase: [CChar] = (password + [0]).map { CChar(truncatingIfNeeded: $0) }
            guard let found = unsafe crypt_r(phrase, hash, data) else { return false }
            computed = unsafe String(cString: found)
        }
        return SHA256.hash(data: Bytes(computed.utf8)) == SHA256.hash(data: Bytes(hash.utf8))
    }

    /// MD5-crypt with Apache's prefix: the default of `htpasswd`, which libcrypt lacks.
    private static func apacheMD5(_ password: Bytes, salt: Bytes) -> String {
        func md5(_ parts: Bytes...) -> Bytes {
            Bytes(Insecure.MD5.hash(data: Bytes(parts.joined())))
        }
        let inner: Bytes = md5(password, salt, password)
        var tail: Bytes = password.indices.map { inner[$0 % 16] }
        for bit in 0..<Int.bitWidth - password.count.leadingZeroBitCount {
            tail.append((password.count >> bit).isMultiple(of: 2) ? password[0] : 0)
        }
        var digest: Bytes = md5(password, Bytes("$apr1$".utf8), salt, tail)
        for round in 0..<1000 {
            let isEven: Bool = round.isMultiple(of: 2)
            digest = md5(
                isEven ? digest : password, round.isMultiple(of: 3) ? [] : salt,
                round.isMultiple(of: 7) ? [] : password, isEven ? password : digest)
        }
        let alphabet = Bytes(
            "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)
        let groups: [[Int]] = [
            [0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5], [11],
        ]
        var text: Bytes = salt + [0x24]
        for group in groups {
            let value: Int = group.reduce(0) { $0 * 256 + Int(digest[$1]) }
            for place in 0...group.count { text.append(alphabet[(value >> (6 * place)) & 63]) }
        }
        return "$apr1$" + String(decoding: text, as: UTF8.self)
    }
}
