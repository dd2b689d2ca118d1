public import Basics

/// On whose behalf a command was proposed, and under which version of the auth state it was
/// allowed. Applying looks again if the version has changed since.
public struct AuthStamp: Sendable, Hashable {
    public var user: Bytes
    public var version: UInt64

    public init(user: Bytes, version: UInt64) {
        self.user = user
        self.version = version
    }

    public init(_ permit: AuthPermit) {
        self.init(user: permit.user, version: permit.version)
    }
}
