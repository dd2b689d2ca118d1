import Basics
import Bolt
import Crypto
import Documents
import EtcdMessages
import Keyspace

/// Users and roles in a database file of etcd: the buckets `auth`, `authRoles` and `authUsers`,
/// whose values are messages of etcd's `authpb`. Passwords are bcrypt's hashes on both sides.
extension EtcdDatabase {
    private static let enabledKey = Bytes("authEnabled".utf8)
    private static let revisionKey = Bytes("authRevision".utf8)

    /// The three buckets, in the order of their names; empty ones for a store that never had users.
    static func write(auth blob: Bytes, to writer: BoltWriter) throws {
        let auth = blob.isEmpty ? nil : try AuthState(decoding: blob)
        try writer.begin(bucket: Bytes("auth".utf8))
        if let auth {
            try writer.add(enabledKey, [auth.isEnabled ? 1 : 0])
            try writer.add(revisionKey, bigEndian(auth.revision))
        }
        try writer.begin(bucket: Bytes("authRoles".utf8))
        for (name, permissions) in inOrder(auth?.roles ?? [:]) {
            let stored = StoredRole(name: name, permissions: permissions)
            try writer.add(name, stored.protobufBytes)
        }
        try writer.begin(bucket: Bytes("authUsers".utf8))
        for (name, user) in inOrder(auth?.users ?? [:]) {
            let stored = StoredUser(
                name: name, passwordHash: user.passwordHash ?? [], roles: user.roles,
                options: user.passwordHash == nil ? UserAddOptions(hasNoPassword: true) : nil)
            try writer.add(name, stored.protobufBytes)
        }
    }

    private static func inOrder<Value>(_ table: [Bytes: Value]) -> [(key: Bytes, value: Value)] {
        table.sorted { isOrderedBefore($0.key, $1.key) }
    }

    /// Nil if there are neither users nor roles. Tokens that the other store gave are void.
    static func readAuth(_ reader: BoltReader, _ path: String) throws -> AuthState? {
        var auth = AuthState()
        _ = try reader.forEach(in: Bytes("auth".utf8)) { key, value throws(EtcdDatabaseError) in
            if key.elementsEqual(enabledKey) { auth.isEnabled = value.first == 1 }
            if key.elementsEqual(revisionKey) {
                guard value.count == 8 else {
                    throw EtcdDatabaseError(path, "bucket auth: a revision of other length")
                }
                auth.revision = max(1, bigEndian(value))
            }
        }
        _ = try reader.forEach(in: Bytes("authRoles".utf8)) {
            key, value throws(EtcdDatabaseError) in
            let name = Bytes(key)
            let role = try named(path, "role \(name.readable)") { () throws(DecodingFailure) in
                try StoredRole(protobuf: Bytes(value))
            }
            auth.roles[name] = role.permissions.sorted { $0.isBefore($1) }
        }
        _ = try reader.forEach(in: Bytes("authUsers".utf8)) {
            key, value throws(EtcdDatabaseError) in
            let name = Bytes(key)
            auth.users[name] = try named(path, "user \(name.readable)") {
                () throws(DecodingFailure) in
                try StoredUser(protobuf: Bytes(value)).user
            }
        }
        guard !auth.users.isEmpty || !auth.roles.isEmpty else { return nil }
        auth.version = auth.revision
        if auth.isEnabled { auth.secret = SimpleMint.newSecret() }
        return auth
    }

    /// A secret for tokens at which every member arrives by itself. A token's signature also covers
    /// its user's password hash, whose salt is random, so none can be forged even if this is known.
    static func commonSecret(_ auth: AuthState) -> Bytes {
        let hashes: Bytes = inOrder(auth.users).flatMap { $0.value.passwordHash ?? [] }
        return Bytes(SHA256.hash(data: Bytes("martlet token secret".utf8) + hashes))
    }
}

extension StoredUser {
    fileprivate var user: AuthState.User {
        var user = AuthState.User(passwordHash: passwordHash.isEmpty ? nil : passwordHash)
        user.roles = roles.sorted(by: isOrderedBefore)
        return user
    }
}
