import Basics

/// The pieces of several ranges, one range after the other, with what was written between them.
final class JoinedPieces: RangePieces {
    let summary: RangeSummary
    private let parts: [JoinedAnswer.Part]
    /// The part that the next piece belongs to, as far as is known. It changes only while it is not
    /// known where a piece ends, and so nobody asks for another one.
    private let position = Locked(0)

    init(_ parts: [JoinedAnswer.Part], _ summary: RangeSummary) {
        self.parts = parts
        self.summary = summary
    }

    func next(
        bytesMax: Int, located: @escaping @Sendable () -> Void,
        _ done: @escaping @Sendable (Result<Bytes, StoreError>) -> Void
    ) {
        let position = position.withLock { $0 }
        guard position < parts.count else { return done(.success([])) }
        switch parts[position] {
        case .bytes(let bytes):
            // There already, and no more than an answer may hold.
            self.position.withLock { $0 += 1 }
            located()
            done(.success(bytes))
        case .keys(let pieces):
            pieces.next(bytesMax: bytesMax, located: located) { result in
                guard case .success([]) = result else { return done(result) }
                self.position.withLock { $0 += 1 }
                self.next(bytesMax: bytesMax, located: located, done)
            }
        }
    }
}
