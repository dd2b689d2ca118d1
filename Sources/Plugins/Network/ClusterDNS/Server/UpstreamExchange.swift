import Basics
import NIOCore
import NIOPosix
import PluginParameters

/// One query to one server. Its own socket gives it a random source port.
final class UpstreamExchange: ChannelInboundHandler, Sendable {
    typealias InboundIn = Bytes

    private static let timeout: TimeAmount = .seconds(2)
    /// A datagram is sent again at these times. An answer to any copy counts.
    private static let repeats: [TimeAmount] = [.milliseconds(500), .milliseconds(1200)]
    /// Some servers send more than the query offered, so there is room for any datagram.
    private static let datagramBytesMax: Int = 65_535

    private let query: DNSMessage
    private let promise: EventLoopPromise<DNSMessage>

    private init(query: DNSMessage, promise: EventLoopPromise<DNSMessage>) {
        self.query = query
        self.promise = promise
    }

    /// Asks by UDP. It asks again by TCP after truncation, and without EDNS if that is rejected.
    static func ask(
        _ upstream: DNSUpstream, _ query: DNSMessage, on loop: any EventLoop
    ) -> EventLoopFuture<DNSMessage> {
        send(query, to: upstream, isTCP: false, loop).flatMap { response in
            if response.flags.contains(.truncated) {
                return send(query, to: upstream, isTCP: true, loop)
            }
            guard response.status == .formatError, query.edns != nil else {
                return loop.makeSucceededFuture(response)
            }
            var plain: DNSMessage = query
            plain.edns = nil
            return ask(upstream, plain, on: loop)
        }
    }

    private static func send(
        _ query: DNSMessage, to upstream: DNSUpstream, isTCP: Bool, _ loop: any EventLoop
    ) -> EventLoopFuture<DNSMessage> {
        guard let bytes = query.wire,
            let address = try? SocketAddress(
                ipAddress: upstream.address.description, port: Int(upstream.port))
        else { return loop.makeSucceededFuture(DNSMessage(status: .serverFailure)) }
        let promise: EventLoopPromise<DNSMessage> = loop.makePromise()
        let deadline: Scheduled<Void> = loop.scheduleTask(in: timeout) {
            promise.fail(ChannelError.connectTimeout(timeout))
        }
        let connection: EventLoopFuture<any Channel> =
            isTCP
            ? ClientBootstrap(group: loop).connectTimeout(timeout).connect(to: address)
            : DatagramBootstrap(group: loop)
                .channelOption(
                    .recvAllocator,
                    value: FixedSizeRecvByteBufferAllocator(capacity: datagramBytesMax)
                )
                .connect(to: address)
        connection.flatMapThrowing { channel in
            promise.futureResult.whenComplete { _ in channel.close(promise: nil) }
            let decoder: any ChannelHandler =
                isTCP ? ByteToMessageHandler(DNSFraming()) : DatagramPayload()
            try channel.pipeline.syncOperations.addHandlers(
                decoder, UpstreamExchange(query: query, promise: promise))
            channel.writeAndFlush(isTCP ? DNSFraming.frame(bytes) : ByteBuffer(bytes: bytes))
                .cascadeFailure(to: promise)
            for delay in isTCP ? [] : repeats {
                let again: Scheduled<Void> = loop.scheduleTask(in: delay) {
                    channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
                }
                promise.futureResult.whenComplete { _ in again.cancel() }
            }
        }.cascadeFailure(to: promise)
        return promise.futureResult.always { _ in deadline.cancel() }
    }

    /// Anything that does not answer this very query is skipped.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes: Bytes = unwrapInboundIn(data)
        guard var header = DNSMessage(header: bytes), header.id == query.id,
            header.flags.contains(.response)
        else { return }
        let parsed: DNSMessage? = DNSMessage(wire: bytes)
        // A forwarder on the way may cut a long answer without setting the flag.
        if parsed == nil, bytes.count >= 512 { header.flags.insert(.truncated) }
        if header.flags.contains(.truncated) {
            header.status = .serverFailure
            return promise.succeed(header)
        }
        guard let response = parsed else { return }
        let echoed: [DNSRecord] = response.questions.map { DNSRecord($0.name.lowercased, $0.type) }
        if echoed == query.questions || !response.isConclusive { promise.succeed(response) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }

    func channelInactive(context: ChannelHandlerContext) { promise.fail(ChannelError.eof) }
}

private final class DatagramPayload: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias InboundOut = Bytes

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.fireChannelRead(wrapInboundOut(Bytes(unwrapInboundIn(data).data.readableBytesView)))
    }
}
