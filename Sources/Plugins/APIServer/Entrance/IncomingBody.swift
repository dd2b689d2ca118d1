import Basics
import HTTP
import NIOCore
import Objects

/// The body of one request, with the claim that pays for it. Any thread may use it.
///
/// Until `read`, nothing is given back to the client's window, so little can arrive. The body can
/// be evicted until it is both asked for and complete.
final class IncomingBody: Sendable {
    typealias Outcome = Result<Bytes, APIError>
    typealias Payer = (pool: ClaimPool, account: String)

    private struct State: Sendable {
        var payer: Payer
        var bytes: Bytes = []
        var claim: ClaimPool.Claim?
        /// The size of `bytes` when the claim was last renewed.
        var renewedAt: Int = 0
        var isComplete: Bool = false
        /// Whether the bytes were handed over or dropped.
        var isSettled: Bool = false
        var failure: APIError?
        /// Not nil while `read` waits.
        var reader: (@Sendable (Outcome) -> Void)?
    }

    private static let noRoom: APIError = .tooManyRequests(
        "too many request bodies are in progress; try again later")

    private let stream: any HTTPServerStream
    private let bytesMax: Int
    private let declaredBytes: Int?
    private let headBytes: Int
    private let connectionBytes: Int
    private let state: Locked<State>

    /// Call it on the event loop.
    init(_ head: HTTPRequestHead, _ stream: any HTTPServerStream, bytesMax: Int, payer: Payer) {
        self.stream = stream
        self.bytesMax = bytesMax
        declaredBytes = head.headers.first("content-length").map { Int($0) ?? .max }
        headBytes = head.headers.fields.reduce(
            ConnectionPass.requestBytes + head.path.utf8.count + head.query.utf8.count
        ) { $0 + $1.name.utf8.count + $1.value.utf8.count + 32 }
        connectionBytes = stream.pass?.shareBytes ?? 0
        state = Locked(State(payer: payer))
        if declaredBytes ?? 0 > bytesMax { fail(tooLarge) }
    }

    private var tooLarge: APIError { .tooLarge("Request entity too large: limit is \(bytesMax)") }

    /// Moves what has arrived to another account. Call it before `read`.
    func charge(to payer: Payer) {
        change { state in
            (state.payer, state.claim) = (payer, nil)
            if !state.bytes.isEmpty { renew(&state) }
        }
    }

    /// Reserves memory and lets the client send. Calls back once, on any thread, and perhaps before
    /// it returns. The bytes stay paid for until `release`.
    func read(sendingContinue: Bool, _ reader: @escaping @Sendable (Outcome) -> Void) {
        var early: Int?
        let earlier: APIError? = change { state in
            state.reader = reader
            guard !state.isComplete else { return }
            renew(&state)
            if state.failure == nil { early = state.bytes.count }
        }
        if let earlier { return reader(.failure(earlier)) }
        guard let early else { return }
        if sendingContinue { stream.sendContinue() }
        if early > 0 { stream.consumed(early) }
    }

    func receive(_ part: ByteBuffer) {
        var isWanted: Bool = false
        change { state in
            guard part.readableBytes <= bytesMax - state.bytes.count else {
                return state.failure = tooLarge
            }
            isWanted = state.reader != nil
            if isWanted, let declaredBytes { state.bytes.reserveCapacity(declaredBytes) }
            unsafe part.withUnsafeReadableBytes { unsafe state.bytes.append(contentsOf: $0) }
            if !isWanted || state.bytes.count - state.renewedAt >= ClaimPool.progressBytes {
                renew(&state)
            }
        }
        if isWanted { stream.consumed(part.readableBytes) }
    }

    func receiveEnd() { change { $0.isComplete = true } }

    /// Drops a body that is not complete.
    func abandon() {
        change { if !$0.isComplete { $0.failure = .badRequest("the request body is incomplete") } }
    }

    /// Gives the memory back, and ignores whatever still arrives.
    func release() {
        state.withLock { ($0.bytes, $0.claim, $0.isSettled) = ([], nil, true) }
    }

    private func fail(_ error: APIError) { change { $0.failure = error } }

    /// Applies `edit` and tells the reader of a result. If the body is settled already, it only
    /// returns the failure.
    @discardableResult
    private func change(_ edit: (inout State) -> Void) -> APIError? {
        var told: (reader: @Sendable (Outcome) -> Void, outcome: Outcome)?
        let earlier: APIError? = state.withLock { state in
            guard !state.isSettled else { return state.failure }
            edit(&state)
            if state.failure == nil {
                guard state.isComplete, state.reader != nil else { return nil }
                if state.bytes.isEmpty { state.claim = nil } else { renew(&state) }
            }
            let outcome: Outcome = state.failure.map(Outcome.failure) ?? .success(state.bytes)
            (state.bytes, state.isSettled) = ([], true)
            if state.failure != nil { state.claim = nil }
            told = state.reader.take().map { ($0, outcome) }
            return nil
        }
        if let told { told.reader(told.outcome) }
        return earlier
    }

    private func renew(_ state: inout State) {
        let isWanted: Bool = state.reader != nil
        var bytes: Int = state.bytes.count
        state.renewedAt = bytes
        if isWanted, !state.isComplete {
            // Without a length, it reserves what the array may grow to before the next renewal.
            let expected: Int =
                declaredBytes ?? min(bytesMax, 2 * (bytes + ClaimPool.progressBytes))
            bytes = expected + connectionBytes
        }
        if state.claim == nil {
            state.claim = ClaimPool.Claim(
                in: state.payer.pool, account: state.payer.account, on: stream.eventLoop
            ) { [weak self] in self?.fail(Self.noRoom) }
        }
        if state.claim?.hold(headBytes + bytes, isFirm: isWanted && state.isComplete) != true {
            state.failure = Self.noRoom
        }
    }
}
