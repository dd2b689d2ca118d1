package import Basics
import Bolt
import Documents
import EtcdMessages
package import Keyspace

/// Users and roles in a database file of etcd: the buckets `auth`, `authRoles` and `authUsers`,
/// whose values are messages of etcd's `authpb`. Passwords are bcrypt's hashes on both sides.
extension EtcdDatabase {
    private static let enabledKey = Bytes("authEnabled".utf8)
    private static let revisionKey = Bytes("authRevision".utf8)

    /// In the order of their names.
    package static let authBuckets: [String] = ["auth", "authRoles", "authUsers"]

    /// The three buckets; empty ones for a store that never had users.
    static func write(auth blob: Bytes, to writer: BoltWriter) throws {
        let all: [String: [Bytes: Bytes]] =
            blob.isEmpty ? [:] : buckets(of: try AuthState(decoding: blob))
        for name in authBuckets {
            try writer.begin(bucket: Bytes(name.utf8))
            for (key, value) in inOrder(all[name] ?? [:]) { try writer.add(key, value) }
        }
    }

    package static func buckets(of auth: AuthState) -> [String: [Bytes: Bytes]] {
        var (roles, users): ([Bytes: Bytes], [Bytes: Bytes]) = ([:], [:])
        for (name, permissions) in auth.roles {
            roles[name] = StoredRole(name: name, permissions: permissions).protobufBytes
        }
        for (name, user) in auth.users {
            let stored = StoredUser(
                name: name, passwordHash: user.passwordHash ?? [], roles: user.roles,
                options: user.passwordHash == nil ? UserAddOptions(hasNoPassword: true) : nil)
            users[name] = stored.protobufBytes
        }
        let state: [Bytes: Bytes] = [
            enabledKey: [auth.isEnabled ? 1 : 0], revisionKey: bigEndian(auth.revision),
        ]
        return ["auth": state, "authRoles": roles, "authUsers": users]
    }

    private static func inOrder<Value>(_ table: [Bytes: Value]) -> [(key: Bytes, value: Value)] {
        table.sorted { isOrderedBefore($0.key, $1.key) }
    }

    /// Nil if there are neither users nor roles. Tokens that the other store gave are void.
    static func readAuth(_ reader: BoltReader, _ path: String) throws -> AuthState? {
        var buckets: [String: [Bytes: Bytes]] = [:]
        for name in authBuckets {
            _ = try reader.forEach(in: Bytes(name.utf8)) { key, value in
                buckets[name, default: [:]][Bytes(key)] = Bytes(value)
            }
        }
        let found: AuthState = try auth(in: buckets, path)
        return found.users.isEmpty && found.roles.isEmpty ? nil : found
    }

    package static func auth(in buckets: [String: [Bytes: Bytes]], _ path: String) throws
        -> AuthState
    {
        var auth = AuthState()
        auth.isEnabled = buckets["auth"]?[enabledKey]?.first == 1
        if let value = buckets["auth"]?[revisionKey] {
            guard value.count == 8 else {
                throw EtcdDatabaseError(path, "bucket auth: a revision of other length")
            }
            auth.revision = max(1, bigEndian(value))
        }
        for (name, value) in buckets["authRoles"] ?? [:] {
            let role = try named(path, "role \(name.readable)") { () throws(DecodingFailure) in
                try StoredRole(protobuf: value)
            }
            auth.roles[name] = role.permissions.sorted { $0.isBefore($1) }
        }
        for (name, value) in buckets["authUsers"] ?? [:] {
            auth.users[name] = try named(path, "user \(name.readable)") {
                () throws(DecodingFailure) in
                try StoredUser(protobuf: value).user
            }
        }
        auth.version = auth.revision
        if auth.isEnabled { auth.secret = SimpleMint.newSecret() }
        return auth
    }
}

extension StoredUser {
    fileprivate var user: AuthState.User {
        var user = AuthState.User(passwordHash: passwordHash.isEmpty ? nil : passwordHash)
        user.roles = roles.sorted(by: isOrderedBefore)
        return user
    }
}
