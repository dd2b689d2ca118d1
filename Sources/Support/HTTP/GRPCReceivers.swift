import Basics
package import NIOCore

/// Drops what comes: for requests that are answered already.
package final class IgnoringReceiver: HTTPRequestReceiver {
    private let stream: any HTTPServerStream

    package init(_ stream: any HTTPServerStream) {
        self.stream = stream
    }

    package func receive(_ bytes: ByteBuffer) { stream.consumed(bytes.readableBytes) }
    package func receiveEnd() {}
    package func cancelled() {}
}

/// A unary call: collects its one message, and is what the answer goes through.
final class GRPCUnaryCall: HTTPRequestReceiver, @unchecked Sendable {
    // Sendable because its variables belong to the event loop until the handler has the message,
    // and nobody changes `meter` from then on.
    private let context: GRPCContext
    let stream: any HTTPServerStream
    private(set) var meter: GRPCCallMeter
    private let gate: (any GRPCCallGate)?
    private let handler: GRPCRouter.Unary
    private var deframer: GRPCDeframer
    private var message: Bytes?
    /// What `message` lacks. The handler takes it, on the event loop.
    var bulk: Bytes = []
    private var partial: PartialMessage = PartialMessage()
    private var isAnswered = false

    init(
        _ context: GRPCContext, _ stream: any HTTPServerStream, _ meter: GRPCCallMeter,
        _ deframer: GRPCDeframer, _ gate: (any GRPCCallGate)?, _ handler: @escaping GRPCRouter.Unary
    ) {
        self.gate = gate
        self.context = context
        self.stream = stream
        self.meter = meter
        self.handler = handler
        self.deframer = deframer
    }

    func receive(_ bytes: ByteBuffer) {
        assertOwner(stream.eventLoop.inEventLoop)
        stream.consumed(bytes.readableBytes)
        guard !isAnswered else { return }
        guard meter.charge(bytes.readableBytes) else { return fail(.tooManyRequests) }
        deframer.append(bytes)
        do throws(GRPCStatus) {
            while let next = try deframer.next(encoding: context.encoding) {
                guard message == nil else {
                    throw GRPCStatus(.internalError, "grpc: second message of a unary call")
                }
                (message, bulk) = (next, deframer.takeBulk())
                guard meter.chargeRest(of: next.count + bulk.count) else { throw .tooManyRequests }
            }
            let held: Int = deframer.heldBytes + (message?.count ?? 0) + bulk.count
            guard held >= ClaimPool.progressBytes else { return }
            guard partial.hold(held, of: stream, by: self, evict: { $0.evict() }) else {
                throw .tooManyRequests
            }
        } catch {
            fail(error)
        }
    }

    func receiveEnd() {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isAnswered else { return }
        guard !deframer.isInsideMessage else { return fail(.requestCutShort) }
        guard let message else { return fail(.requestWithoutMessage) }
        isAnswered = true
        self.message = nil
        partial.release()
        meter.received(messageBytes: message.count + bulk.count)
        guard let gate else { return handler(message, context, GRPCReply(call: self)) }
        gate.refusal { status in
            self.stream.eventLoop.execute {
                let reply = GRPCReply(call: self)
                if let status { reply(status) } else { self.handler(message, self.context, reply) }
            }
        }
    }

    /// Once the handler has the request, the call ends with its answer, heard or not.
    func cancelled() {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isAnswered else { return }
        isAnswered = true
        partial.release()
        meter.ended(.cancelled)
    }

    private func evict() {
        if !isAnswered { fail(.tooManyRequests) }
    }

    private func fail(_ status: GRPCStatus) {
        isAnswered = true
        (message, bulk) = (nil, [])
        partial.release()
        deframer = GRPCDeframer(messageBytesMax: 0)
        GRPCReply(call: self)(status)
    }
}

/// Hands on the messages of a streaming call.
final class GRPCStreamReceiver: HTTPRequestReceiver {
    private let context: GRPCContext
    private let stream: any HTTPServerStream
    private let meter: GRPCCallMeter
    private let calls: GRPCServerStream
    private let receiver: any GRPCMessageReceiver
    private var deframer: GRPCDeframer
    /// Of a message that is not whole yet.
    private var charge: BudgetCharge
    private var partial: PartialMessage = PartialMessage()
    private var isOver = false

    init(
        _ context: GRPCContext, _ stream: any HTTPServerStream, _ meter: GRPCCallMeter,
        _ messageBytesMax: Int, _ handler: GRPCRouter.Stream
    ) {
        self.context = context
        self.stream = stream
        self.meter = meter
        charge = BudgetCharge(stream.budget)
        calls = GRPCServerStream(stream, meter: meter)
        calls.start()
        receiver = handler(context, calls)
        deframer = GRPCDeframer(messageBytesMax: messageBytesMax)
        calls.loopCall = self
    }

    /// Ends the call if the gate will not have it.
    func ask(_ gate: any GRPCCallGate) {
        let calls = calls
        gate.refusal { status in
            if let status { calls.abort(status) } else { gate.watch(calls) }
        }
    }

    func receive(_ bytes: ByteBuffer) {
        stream.consumed(bytes.readableBytes)
        guard !isOver, !calls.isOver else { return drop() }
        deframer.append(bytes)
        do throws(GRPCStatus) {
            while let message = try deframer.next(encoding: context.encoding) {
                meter.received(messageBytes: message.count)
                receiver.receive(message)
            }
            guard charge.hold(deframer.heldBytes),
                partial.hold(deframer.heldBytes, of: stream, by: self, evict: { $0.evict() })
            else { throw GRPCStatus.tooManyRequests }
        } catch {
            fail(error)
        }
    }

    /// Ends the call; its receiver hears of it as if the client were gone.
    func fail(_ status: GRPCStatus) {
        isOver = true
        receiver.cancelled()
        calls.finish(status)
        drop()
    }

    private func evict() {
        if isOver || calls.isOver { drop() } else { fail(.tooManyRequests) }
    }

    private func drop() {
        partial.release()
        deframer = GRPCDeframer(messageBytesMax: 0)
        _ = charge.hold(0)
    }

    func receiveEnd() {
        guard !isOver else { return }
        guard calls.isOver || !deframer.isInsideMessage else { return fail(.requestCutShort) }
        receiver.receiveEnd()
    }

    func cancelled() {
        calls.ended(.cancelled)
        if !isOver { receiver.cancelled() }
        isOver = true
        drop()
    }
}
