import Basics
import EtcdAPI
import HostFiles
import Keyspace

/// Keeps a repaired store closed where authentication was on, or may have been.
struct RootLogin {
    /// They turn authentication on, with a user root who can administer the store.
    private(set) var changes: [AuthChange] = []
    /// Nil if the user root was found, and so keeps its own.
    private(set) var password: String?

    /// - Parameter auth: the users and roles that were found.
    init(closing auth: AuthState) throws {
        if auth.users[AuthState.root] == nil {
            let fresh: String = HostIdentity.newSecret()
            guard let hash = Bcrypt.hash(Bytes(fresh.utf8)) else {
                throw DumpError("cannot hash a new password for the user root")
            }
            password = fresh
            changes.append(.addUser(AuthState.root, passwordHash: hash))
        }
        if !auth.isRoot(AuthState.root) {
            changes.append(.grantRole(user: AuthState.root, role: AuthState.root))
        }
        if !auth.isEnabled { changes.append(.enable(secret: Bytes(HostIdentity.newSecret().utf8))) }
    }
}
