import Basics
import NIOCore
import Synchronization

/// Ends a call with `deadlineExceeded` once its `grpc-timeout` has passed. The method hears of it
/// as if the client were gone, and whatever it still answers is dropped.
final class GRPCDeadline: HTTPRequestReceiver, @unchecked Sendable {
    // Sendable because it is used on the event loop only.
    private let stream: TimedStream
    private let method: any HTTPRequestReceiver
    private let deadline: NIODeadline

    /// Reads the header's value: at most eight digits, and a unit.
    static func timeout(_ text: String) -> TimeAmount? {
        let units: [Character: Int64] = [
            "H": 3_600_000_000_000, "M": 60_000_000_000, "S": 1_000_000_000, "m": 1_000_000,
            "u": 1_000, "n": 1,
        ]
        let digits: Substring = text.dropLast()
        guard let unit: Int64 = text.last.flatMap({ units[$0] }), digits.utf8.count <= 8,
            digits.first?.isNumber == true, let count = Int64(digits)
        else { return nil }
        // A century is as good as forever, and can still be added to the clock.
        return .nanoseconds(min(count, 100 * 365 * 86_400 * 1_000_000_000 / unit) * unit)
    }

    init(after timeout: TimeAmount, on client: any HTTPServerStream, _ begin: HTTPRequestBeginning)
    {
        deadline = .now() + timeout
        stream = TimedStream(client)
        method = begin(stream)
        stream.keep(client.eventLoop.scheduleTask(deadline: deadline) { self.expire() })
    }

    func receive(_ bytes: ByteBuffer) { method.receive(bytes) }

    /// A request that is complete only after its deadline is not carried out.
    func receiveEnd() {
        if deadline <= .now() { expire() }
        method.receiveEnd()
    }

    func cancelled() {
        _ = stream.close()
        method.cancelled()
    }

    func cutting(because reason: String) { method.cutting(because: reason) }

    private func expire() {
        assertOwner(stream.eventLoop.inEventLoop)
        guard stream.close() else { return }
        let status = GRPCStatus(.deadlineExceeded, "context deadline exceeded")
        // A stream ignores a second head, so this also ends an answer that has begun.
        stream.client.respond(
            status: 200, headers: grpcResponseHeaders, body: nil, trailers: status.trailers)
        method.cancelled()
    }
}

/// Passes an answer on until either the answer or the deadline ends the call.
private final class TimedStream: HTTPServerStream {
    private struct State {
        var isOpen: Bool = true
        var timer: Scheduled<Void>?
    }

    let client: any HTTPServerStream
    private let state: Mutex<State> = Mutex(State())

    init(_ client: any HTTPServerStream) { self.client = client }

    /// The timer is cancelled when the call ends, which it may have done already.
    func keep(_ timer: Scheduled<Void>) {
        state.withLock { $0.timer = timer }
        if !isOpen { _ = close() }
    }

    /// True for the first caller.
    func close() -> Bool {
        let before: State = state.withLock { state in
            defer { state = State(isOpen: false) }
            return state
        }
        before.timer?.cancel()
        return before.isOpen
    }

    private var isOpen: Bool { state.withLock { $0.isOpen } }

    func sendHead(status: Int, headers: HTTPHeaders) {
        if isOpen { client.sendHead(status: status, headers: headers) }
    }

    func send(_ bytes: ByteBuffer) {
        if isOpen { client.send(bytes) }
    }

    func end(trailers: HTTPHeaders) {
        if close() { client.end(trailers: trailers) }
    }

    func respond(status: Int, headers: HTTPHeaders, body: ByteBuffer?, trailers: HTTPHeaders) {
        guard close() else { return }
        client.respond(status: status, headers: headers, body: body, trailers: trailers)
    }

    func breakOff(trailers: HTTPHeaders) {
        if close() { client.breakOff(trailers: trailers) }
    }

    func reset() {
        _ = close()
        client.reset()
    }

    var eventLoop: any EventLoop { client.eventLoop }
    var workQueue: (any WorkQueue)? { client.workQueue }
    var pass: ConnectionPass? { client.pass }
    var budget: MemoryBudget? { client.budget }
    var bufferedBytes: Int { client.bufferedBytes }

    func consumed(_ count: Int) { client.consumed(count) }

    func whenWritable(_ callback: @escaping @Sendable () -> Void) {
        if isOpen { client.whenWritable(callback) }
    }
}
