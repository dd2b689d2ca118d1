package import Basics
import Crypto
import Documents
package import Reconciling
package import Views

/// The Secrets that have been read, with nil for one that is missing.
package typealias PasswordFiles = Locked<[ObjectReference: PasswordFile?]>

/// The users in one version of a Secret.
package final class PasswordFile: Sendable {
    package struct Attempt {
        let password: Bytes
        let hash: String

        fileprivate var key: SHA256Digest { SHA256.hash(data: Bytes(hash.utf8) + [0] + password) }
    }

    private let byKey: [String: String]
    private let byLine: [String: String]
    private let areSupported: (byKey: Bool, byLine: Bool)
    /// Hashes are slow by design, and a browser sends its password with every request.
    private let accepted: Locked<Set<SHA256Digest>> = Locked([])

    package init(_ secret: CoreV1.Secret) {
        let lines: [String: [Substring]] = secret.data.mapValues {
            String(decoding: (try? Base64.decode($0).get()) ?? [], as: UTF8.self).drop {
                $0 == "\u{feff}"
            }
            .split(whereSeparator: \.isNewline)
        }
        var users: [String: String] = [:]
        for line in lines["auth", default: []].reversed() where line.first != "#" {
            let fields: [Substring] = line.split(separator: ":")
            if fields.count > 1 { users[String(fields[0])] = String(fields[1]) }
        }
        byLine = users
        byKey = lines.mapValues { String($0.first ?? "") }
        areSupported = (
            byKey.values.allSatisfy(PasswordHash.isSupported),
            users.values.allSatisfy(PasswordHash.isSupported)
        )
    }

    package func problem(for login: RoutePolicy.Login) -> String? {
        let users: [String: String] = login.isMap ? byKey : byLine
        if users.isEmpty { return login.isMap ? "is empty" : "has no users under the key \"auth\"" }
        return (login.isMap ? areSupported.byKey : areSupported.byLine)
            ? nil : "has a password hash of an unsupported type or cost"
    }

    /// Nil unless the Authorization header names a known user.
    package func attempt(_ header: String?, for login: RoutePolicy.Login) -> Attempt? {
        guard let words = header?.split(separator: " "), words.count == 2,
            words[0].lowercased() == "basic", let pair = try? Base64.decode(String(words[1])).get(),
            let colon = pair.firstIndex(of: .colon),
            let hash = (login.isMap ? byKey : byLine)[
                String(decoding: pair[..<colon], as: UTF8.self)]
        else { return nil }
        return Attempt(password: Bytes(pair[(colon + 1)...]), hash: hash)
    }

    package func hasAccepted(_ attempt: Attempt) -> Bool {
        accepted.withLock { $0.contains(attempt.key) }
    }

    /// Too slow for an event loop.
    package func verify(_ attempt: Attempt) -> Bool {
        if hasAccepted(attempt) { return true }
        guard PasswordHash.verify(attempt.password, attempt.hash) else { return false }
        accepted.withLock {
            if $0.count >= 4096 { $0.removeAll() }
            $0.insert(attempt.key)
        }
        return true
    }
}
