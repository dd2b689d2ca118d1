import Basics
import NIOCore
import Synchronization

/// One request over HTTP/1.1; the handler does the work on the event loop.
final class HTTP1Stream: HTTPServerStream, @unchecked Sendable {
    // Sendable because `handler` and the `loop…` members are used on the event loop only.
    let eventLoop: any EventLoop
    private let handler: HTTP1Handler
    private let buffered = Atomic<Int>(0)
    let budget: MemoryBudget?

    let loopIsKeptAlive: Bool
    let loopDropsBody: Bool
    var loopReceiver: (any HTTPRequestReceiver)?
    var loopHasHead = false { didSet { assertOwner(eventLoop.inEventLoop) } }
    var loopIsEnded = false { didSet { assertOwner(eventLoop.inEventLoop) } }
    var loopRequestEnded = false
    var loopBody: Body = .absent
    var loopUnconsumed = 0 { didSet { assertOwner(eventLoop.inEventLoop) } }
    var loopCallbacks: [@Sendable () -> Void] = []

    enum Body {
        case absent, coming
        /// The client may hold it back until it gets `100 Continue`.
        case offered
    }

    init(_ handler: HTTP1Handler, isKeptAlive: Bool, dropsBody: Bool, budget: MemoryBudget?) {
        self.handler = handler
        self.budget = budget
        eventLoop = handler.mailbox.eventLoop
        loopIsKeptAlive = isKeptAlive
        loopDropsBody = dropsBody
    }

    var workQueue: (any WorkQueue)? { handler.mailbox }
    var pass: ConnectionPass? { handler.pass }
    var bufferedBytes: Int { buffered.load(ordering: .relaxed) }

    func addBuffered(_ count: Int) {
        if count > 0 { budget?.take(count) } else { budget?.give(-count) }
        buffered.wrappingAdd(count, ordering: .relaxed)
    }

    /// A task returns to the loop through the mailbox. On another queue, what it sent while it was
    /// away could be overtaken by what it sends afterwards.
    private func onLoop(_ body: @escaping @Sendable () -> Void) {
        if eventLoop.inEventLoop { body() } else { handler.mailbox.run(body) }
    }

    func sendContinue() {
        onLoop { self.handler.sendContinue(self) }
    }

    func sendHead(status: Int, headers: HTTPHeaders) {
        onLoop { self.handler.sendHead(self, status, headers) }
    }

    func send(_ bytes: ByteBuffer) {
        guard bytes.readableBytes > 0 else { return }
        addBuffered(bytes.readableBytes)
        onLoop { self.handler.send(self, bytes) }
    }

    func end(trailers: HTTPHeaders) {
        onLoop { self.handler.end(self) }
    }

    func respond(status: Int, headers: HTTPHeaders, body: ByteBuffer?, trailers: HTTPHeaders) {
        if let body { addBuffered(body.readableBytes) }
        onLoop {
            var headers = headers
            if headers.first("content-length") == nil, status != 204, status != 304 {
                headers.add("content-length", "\(body?.readableBytes ?? 0)")
            }
            self.handler.respond(self, status, headers, body)
        }
    }

    func detach() -> EventLoopFuture<any Channel> {
        eventLoop.submit { try self.handler.detach(self) }.flatMap { $0 }
    }

    func reset() {
        onLoop { self.handler.reset(self) }
    }

    func consumed(_ count: Int) {
        onLoop { self.handler.consumed(self, count) }
    }

    func whenWritable(_ callback: @escaping @Sendable () -> Void) {
        onLoop {
            self.loopCallbacks.append(callback)
            self.handler.tellWritable(self)
        }
    }
}
