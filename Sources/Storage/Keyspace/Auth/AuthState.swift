public import Basics

/// Users, roles, and whether they count: etcd's auth store, as a value.
public struct AuthState: Sendable, Hashable {
    public struct User: Sendable, Hashable {
        /// Nil for a user without a password.
        public var passwordHash: Bytes?
        /// Sorted.
        public var roles: [Bytes] = []

        public init(passwordHash: Bytes? = nil) { self.passwordHash = passwordHash }
    }

    public static let root = Bytes("root".utf8)

    public var isEnabled = false
    public var users: [Bytes: User] = [:]
    /// Permissions sorted as etcd sorts them.
    public var roles: [Bytes: [Permission]] = [:]
    /// What etcd counts, and shows.
    public var revision: UInt64 = 1
    /// Changes with everything that changes here, enabling too: equal versions of a cluster are
    /// equal states.
    public var version: UInt64 = 0
    /// What tokens are signed with.
    public var secret = Bytes()

    /// So it is after several members were restored from etcd's snapshot, until the first login.
    public var lacksSecret: Bool { isEnabled && secret.isEmpty }

    public init() {}

    /// Whether the user has the role `root`, which may do everything.
    public func isRoot(_ user: Bytes) -> Bool {
        users[user]?.roles.contains(Self.root) ?? false
    }

    /// What a role holds; `root` holds everything whatever was granted to it.
    public func permissions(ofRole role: Bytes) -> [Permission]? {
        guard let permissions = roles[role] else { return nil }
        return role == Self.root ? [Permission(.readWrite, .all)] : permissions
    }
}
