import AgentCore
import Basics
import Host

/// Runs the file work for pods that may be slow or never end: a walk through a huge volume, or a
/// call into a file server that is gone.
///
/// The kernel cannot be made to give such a call up. So a deadline ends only the wait, and each
/// named piece of a pod's work has at most one thread, however often it is tried again.
package final class PodFileWork: Sendable {
    package enum Kind: Sendable {
        /// It does no harm if it ends after its pod.
        case harmless
        /// It writes or mounts in the pod's directory, so `finish` waits for it.
        case setUp
        /// Harmless, and too long to repeat: a success after the deadline answers the next try.
        case resumable
    }

    /// The deadline of work that has none of its own.
    package static let deadline: Duration = .seconds(120)

    private struct Piece: Sendable {
        let kind: Kind
        let outcome: Watched<Result<any Sendable, any Error>?> = Watched(nil)
        let isStopped: Locked<Bool> = Locked(false)
    }

    /// By the pod's uid and the work's name.
    private let pieces: Locked<[String: [String: Piece]]> = Locked([:])

    package init() {}

    /// Runs `body` once earlier work of that name has ended. `body` gets a function that tells
    /// whether its result is no longer wanted. `name` is shown in errors.
    ///
    /// Throws with the reason `Timeout` after the deadline, and with `RuntimeError.interrupted`
    /// once `isObsolete` is set, which also asks the work to stop. It may go on in both cases.
    package func run<Value: Sendable>(
        _ name: String, of pod: String, _ kind: Kind = .harmless,
        within deadline: Duration = PodFileWork.deadline,
        unless isObsolete: Watched<Bool> = Watched(false),
        _ body: @escaping @Sendable (_ isStopped: @escaping @Sendable () -> Bool) throws -> Value
    ) async throws -> Value {
        let end = MonotonicTime.now().advanced(
            milliseconds: UInt64(clamping: deadline.wholeMilliseconds))
        while true {
            let fresh = Piece(kind: kind)
            let piece: Piece = pieces.withLock { pieces in
                if let earlier: Piece = pieces[pod]?[name] { return earlier }
                pieces[pod, default: [:]][name] = fresh
                return fresh
            }
            let isOwn: Bool = piece.outcome === fresh.outcome
            if isOwn { start(piece, name, of: pod, body) }
            await interruptible {
                await piece.outcome.wait { $0 != nil }
            } by: {
                await isObsolete.wait(milliseconds: end.milliseconds(since: .now())) { $0 }
            }
            guard let result: Result<any Sendable, any Error> = piece.outcome.value else {
                guard isObsolete.value || Task.isCancelled else {
                    let seconds = deadline.wholeMilliseconds / 1_000
                    throw RuntimeError("Timeout", "\(name) has not ended after \(seconds) s")
                }
                piece.isStopped.withLock { $0 = true }
                throw RuntimeError(RuntimeError.interrupted, "the pod changed or ended meanwhile")
            }
            remove(piece, name, of: pod)
            if isOwn, case .failure(let error) = result { throw error }
            if isOwn || kind == .resumable, let value = try? result.get(),
                let typed = value as? Value
            {
                return typed
            }
        }
    }

    /// Asks all of the pod's work to stop, and returns when none of it can change the pod's
    /// directory any more, or the task is cancelled. `warn` gets the name of what is late at each
    /// deadline. The result is whether there was any such work.
    @discardableResult
    package func finish(
        _ pod: String, warningEvery deadline: Duration = PodFileWork.deadline,
        warn: (String) -> Void
    ) async -> Bool {
        let own: [String: Piece] = pieces.withLock { $0[pod] ?? [:] }
        for piece in own.values { piece.isStopped.withLock { $0 = true } }
        for (name, piece) in own {
            while piece.kind == .setUp, !Task.isCancelled {
                let limit = UInt64(clamping: deadline.wholeMilliseconds)
                await piece.outcome.wait(milliseconds: limit) { $0 != nil }
                if piece.outcome.value != nil { break }
                if !Task.isCancelled { warn(name) }
            }
            if piece.outcome.value != nil { remove(piece, name, of: pod) }
        }
        return own.values.contains { $0.kind == .setUp }
    }

    private func start<Value: Sendable>(
        _ piece: Piece, _ name: String, of pod: String,
        _ body: @escaping @Sendable (@escaping @Sendable () -> Bool) throws -> Value
    ) {
        let isStopped: @Sendable () -> Bool = { piece.isStopped.withLock { $0 } }
        Task {
            let result: Result<any Sendable, any Error>
            do {
                let value: Value = try await onThread { try body(isStopped) }
                result = .success(value)
            } catch {
                result = .failure(error)
            }
            piece.outcome.update { $0 = result }
            // Otherwise it is kept for the next try, or for `finish`.
            if piece.kind == .harmless || (piece.kind == .resumable && isStopped()) {
                remove(piece, name, of: pod)
            }
        }
    }

    private func remove(_ piece: Piece, _ name: String, of pod: String) {
        pieces.withLock { pieces in
            guard pieces[pod]?[name]?.outcome === piece.outcome else { return }
            pieces[pod]?[name] = nil
            if pieces[pod]?.isEmpty == true { pieces[pod] = nil }
        }
    }
}
