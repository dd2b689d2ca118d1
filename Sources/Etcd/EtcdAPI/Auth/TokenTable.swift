public import Basics
public import Keyspace

/// Tokens that `Authenticate` gives out, and who is known by one:
/// docs/internals/decisions/0011-auth.md.
public final class TokenTable: Sendable {
    private struct Session {
        var permit: AuthPermit
        var used: MonotonicTime
        /// See `TokenReading`.
        var ends: UInt64?
    }

    public static let lifeSeconds: UInt64 = 300
    private static let sessionsMax = 65_536

    private let mint: any TokenMint
    private let lifeSeconds: UInt64
    private let sessions = Locked<[String: Session]>([:])
    /// When a full table was last looked through for tokens that have ended.
    private let swept = Locked(MonotonicTime(nanoseconds: 0))
    private let now: @Sendable () -> MonotonicTime
    private let wallSeconds: @Sendable () -> UInt64

    /// - Parameter lifeSeconds: How long a token that says nothing of its end is good unused.
    public init(
        _ mint: (any TokenMint)? = nil, lifeSeconds: UInt64 = lifeSeconds,
        now: @escaping @Sendable () -> MonotonicTime = { .now() },
        wallSeconds: @escaping @Sendable () -> UInt64 = { UInt64(max(0, WallTime.now().seconds)) }
    ) {
        self.mint = mint ?? SimpleMint(lifeSeconds: lifeSeconds)
        self.lifeSeconds = lifeSeconds
        self.now = now
        self.wallSeconds = wallSeconds
    }

    /// A new token, for somebody whose password was right; nil if they are gone by now.
    public func issue(for user: Bytes, _ auth: AuthState) -> String? {
        mint.issue(for: user, auth, now: wallSeconds())
    }

    /// What the token's user may do now.
    public func permit(_ token: String, _ auth: AuthSnapshot) throws(StoreError) -> AuthPermit {
        let now = now()
        let known = sessions.withLock { sessions -> Session? in
            guard let session = sessions[token] else { return nil }
            guard !isOver(session, now) else {
                sessions[token] = nil
                return nil
            }
            sessions[token]?.used = now
            return session
        }
        if let known, known.permit.version == auth.state.version { return known.permit }
        let reading: TokenReading
        do throws(StoreError) {
            reading = try mint.read(
                token, auth.state, isKnown: known != nil, now: wallSeconds())
        } catch {
            sessions.withLock { $0[token] = nil }
            throw error
        }
        let permit = auth.permit(reading.user)
        sessions.withLock { sessions in
            if sessions.count >= Self.sessionsMax, isSweepDue(now) {
                sessions = sessions.filter { !isOver($0.value, now) }
            }
            // When it is full of others it is read anew every time, and lives its five minutes.
            if sessions.count < Self.sessionsMax || known != nil {
                sessions[token] = Session(permit: permit, used: now, ends: reading.ends)
            }
        }
        return permit
    }

    /// What the token's user may do to renew leases, for which it may be as old as it likes: who
    /// does nothing else has no call with which to log in again, and this member may not have seen
    /// the token in use.
    public func permitToRenew(
        _ token: String, _ auth: AuthSnapshot
    ) throws(StoreError) -> AuthPermit {
        do throws(StoreError) {
            return try permit(token, auth)
        } catch {
            // Nor does it see it now: for other calls the token has ended.
            let reading = try mint.read(token, auth.state, isKnown: true, now: wallSeconds())
            return auth.permit(reading.user)
        }
    }

    /// Once a second: everybody with a token waits for it.
    private func isSweepDue(_ now: MonotonicTime) -> Bool {
        swept.withLock { swept in
            guard now.milliseconds(since: swept) >= 1000 else { return false }
            swept = now
            return true
        }
    }

    private func isOver(_ session: Session, _ now: MonotonicTime) -> Bool {
        if let ends = session.ends { return wallSeconds() >= ends }
        return now.milliseconds(since: session.used) >= lifeSeconds * 1000
    }
}
