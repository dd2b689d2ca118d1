public import Basics

/// The auth state at one version, with the permits that were asked for.
public final class AuthSnapshot: Sendable {
    public static let initial = AuthSnapshot(AuthState())

    public let state: AuthState
    /// Of a request without a token.
    public let anonymous: AuthPermit
    /// The last one most often is asked for again, and found without hashing a name.
    private let permits = Locked<(all: [Bytes: AuthPermit], last: AuthPermit?)>(([:], nil))

    public init(_ state: AuthState) {
        self.state = state
        anonymous = AuthPermit([], state)
    }

    public func permit(_ user: Bytes) -> AuthPermit {
        if user.isEmpty { return anonymous }
        return permits.withLock { permits in
            if let last = permits.last, last.user == user { return last }
            if let known = permits.all[user] {
                permits.last = known
                return known
            }
            let permit = AuthPermit(user, state)
            // Names that are nobody's are not kept.
            if state.users[user] != nil { permits.all[user] = permit }
            return permit
        }
    }

    /// The same somebody's permit as things stand now.
    public func renewed(_ permit: AuthPermit) -> AuthPermit {
        permit.version == state.version ? permit : self.permit(permit.user)
    }
}
