import Basics
import Crypto
import NIOPosix
import Store

/// Hashes and checks passwords on threads of their own: a hash takes longer than a thousand
/// requests.
///
/// A password that was right is remembered, as a keyed hash that is good in this process only: a
/// client that logs in for every request costs one slow check and not thousands. Who comes with the
/// same password while it is checked waits for that check.
final class PasswordDesk: Sendable {
    typealias Answer = @Sendable (Result<Bool, StoreError>) -> Void

    private static let waitingMax = 256
    /// Different passwords for one user: somebody who guesses leaves places to the others.
    private static let guessesMax = 16
    private static let rememberedMax = 16_384
    /// A hash of nothing in particular: a user who does not exist takes as long as one who does.
    private static let nobody = Bcrypt.hash([]) ?? []

    private let key = SymmetricKey(size: .bits256)
    private let waiting = Locked(0)
    private let remembered = Locked<Set<Bytes>>([])
    private let checks = Locked<[Check: [Answer]]>([:])

    private struct Check: Hashable {
        var user: Bytes
        var note: Bytes
    }

    /// Answers the hash of a new password.
    func hash(
        _ password: Bytes, _ done: @escaping @Sendable (Result<Bytes, StoreError>) -> Void
    ) {
        run(done) {
            Bcrypt.hash(password).map { .success($0) } ?? .failure(.unusablePassword)
        }
    }

    /// Answers whether the password has the hash; nil stands for a user without one.
    func check(
        _ password: Bytes, of user: Bytes, _ hash: Bytes?,
        _ done: @escaping Answer
    ) {
        let check = Check(user: user, note: note(password, hash ?? []))
        if hash != nil, remembered.withLock({ $0.contains(check.note) }) {
            return done(.success(true))
        }
        switch join(check, done) {
        case .refused: done(.failure(.tooManyRequests))
        case .waits: break
        case .begins:
            run({ self.answer(check, $0) }) {
                let matches = Bcrypt.matches(password, hash ?? Self.nobody) && hash != nil
                if matches { self.remember(check.note) }
                return .success(matches)
            }
        }
    }

    private enum Place { case refused, waits, begins }

    private func join(_ check: Check, _ done: @escaping Answer) -> Place {
        checks.withLock { checks in
            if checks[check] != nil {
                checks[check]?.append(done)
                return .waits
            }
            guard checks.keys.count(where: { $0.user == check.user }) < Self.guessesMax else {
                return .refused
            }
            checks[check] = [done]
            return .begins
        }
    }

    private func answer(_ check: Check, _ result: Result<Bool, StoreError>) {
        for done in checks.withLock({ $0.removeValue(forKey: check) }) ?? [] { done(result) }
    }

    private func run<Value: Sendable>(
        _ done: @escaping @Sendable (Result<Value, StoreError>) -> Void,
        _ work: @escaping @Sendable () -> Result<Value, StoreError>
    ) {
        let isTaken = waiting.withLock { waiting in
            guard waiting < Self.waitingMax else { return false }
            waiting += 1
            return true
        }
        guard isTaken else { return done(.failure(.tooManyRequests)) }
        NIOThreadPool.singleton.submit { state in
            self.waiting.withLock { $0 -= 1 }
            guard case .active = state else { return done(.failure(.stopped)) }
            done(work())
        }
    }

    private func note(_ password: Bytes, _ hash: Bytes) -> Bytes {
        Bytes(HMAC<SHA256>.authenticationCode(for: hash + [0] + password, using: key))
    }

    private func remember(_ note: Bytes) {
        remembered.withLock { remembered in
            if remembered.count >= Self.rememberedMax { remembered = [] }
            remembered.insert(note)
        }
    }
}

extension StoreError {
    static let unusablePassword = StoreError(
        .invalid,
        "martlet: a password has \(Bcrypt.passwordBytesMax) bytes at most, and none of them is 0")
}
