import Basics
import HTTP
import Host
import Objects
import RBAC
import Tokens

/// Ends the requests whose credential has expired or was revoked since they began.
///
/// Each credential is checked once a second, however many requests have it. The transport sees to
/// the expiry of certificates.
final class CredentialMonitor: Sendable {
    struct Token: Hashable, Sendable {
        let text: String
        /// See `AccessControl.confirm`.
        let outlivesExpiry: Bool
    }

    typealias Ending = @Sendable (_ reason: String) -> Void

    enum Credential: Hashable, Sendable {
        case certificate(PeerIdentity)
        case token(Token)

        /// Nil for an anonymous request.
        init?(_ head: HTTPRequestHead, outlivesExpiry: Bool = false) {
            if let peer: PeerIdentity = head.peer, !peer.commonName.isEmpty {
                self = .certificate(peer)
            } else if let token: String = head.headers.bearerToken {
                self = .token(Token(text: token, outlivesExpiry: outlivesExpiry))
            } else {
                return nil
            }
        }
    }

    struct Ticket: Sendable {
        fileprivate let credential: Credential
        fileprivate let number: UInt64
    }

    private struct Holder: Sendable {
        var endings: [UInt64: Ending] = [:]
        /// While this holds, the token needs no other check.
        var standing: TokenService.Standing?
        var isBeingChecked: Bool = false
        /// It counts rounds and not time, so that a paused server asks before it ends anything.
        var unconfirmedRounds: Int = 0
    }

    private struct State: Sendable {
        var holders: [Credential: Holder] = [:]
        var tickets: UInt64 = 0
        var isRunning: Bool = false
    }

    /// Longer than an election. A server that is cut off would never hear of a revocation.
    private static let unconfirmedRoundsMax: Int = 30

    private let access: AccessControl
    private let isRevoked: @Sendable (PeerIdentity) -> Bool
    private let state: Locked<State> = Locked(State())

    init(access: AccessControl, isRevoked: @escaping @Sendable (PeerIdentity) -> Bool) {
        self.access = access
        self.isRevoked = isRevoked
    }

    /// Calls `end` at most once, from any thread. Release the ticket when the request is over.
    func follow(_ credential: Credential, end: @escaping Ending) -> Ticket {
        let (number, wasRunning): (UInt64, Bool) = state.withLock { state in
            defer { state.isRunning = true }
            state.tickets += 1
            let number: UInt64 = state.tickets
            state.holders[credential, default: Holder()].endings[number] = end
            return (number, state.isRunning)
        }
        if !wasRunning { Task(executorPreference: Pulse.deadlines) { await self.run() } }
        return Ticket(credential: credential, number: number)
    }

    func release(_ ticket: Ticket) {
        state.withLock { state in
            state.holders[ticket.credential]?.endings[ticket.number] = nil
            if state.holders[ticket.credential]?.endings.isEmpty == true {
                state.holders[ticket.credential] = nil
            }
        }
    }

    /// Returns when no request is left.
    private func run() async {
        while true {
            await Pulse.deadlines.nextBeat(ofMilliseconds: 1_000)
            let holders: [Credential: Holder] = state.withLock { state in
                state.isRunning = !state.holders.isEmpty
                return state.holders
            }
            if holders.isEmpty { return }
            for (credential, holder) in holders {
                switch credential {
                case .certificate(let peer):
                    if isRevoked(peer) { end(credential, "the certificate was revoked") }
                case .token(let token): examine(token, holder)
                }
            }
        }
    }

    /// A check that may wait gets a task, so that a slow webhook delays no other credential.
    private func examine(_ token: Token, _ holder: Holder) {
        if let standing = holder.standing, access.tokens.holds(standing, now: .now()) { return }
        guard holder.unconfirmedRounds < Self.unconfirmedRoundsMax else {
            return end(.token(token), "the server cannot confirm that the token is still valid")
        }
        update(token) { $0.unconfirmedRounds += 1 }
        guard !holder.isBeingChecked else { return }
        update(token) { $0.isBeingChecked = true }
        Task { await self.check(token) }
    }

    private func check(_ token: Token) async {
        defer { update(token) { $0.isBeingChecked = false } }
        do throws(APIError) {
            try await access.confirm(token: token.text, outlivesExpiry: token.outlivesExpiry)
            let isGrant: Bool = try await access.tokens.confirmIfGrant(token.text)
            let standing: TokenService.Standing? =
                isGrant ? nil : access.tokens.standing(token.text, now: .now())
            update(token) { ($0.standing, $0.unconfirmedRounds) = (standing, 0) }
        } catch {
            if error.code == 401 {
                end(.token(token), String(error.message.trimmingPrefix("Unauthorized: ")))
            }
        }
    }

    private func update(_ token: Token, _ change: @Sendable (inout Holder) -> Void) {
        state.withLock { state in
            guard var holder: Holder = state.holders[.token(token)] else { return }
            change(&holder)
            state.holders[.token(token)] = holder
        }
    }

    private func end(_ credential: Credential, _ reason: String) {
        guard let holder: Holder = state.withLock({ $0.holders.removeValue(forKey: credential) })
        else { return }
        for ending in holder.endings.values { ending(reason) }
    }
}
