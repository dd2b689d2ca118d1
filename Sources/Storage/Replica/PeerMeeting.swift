public import Basics
import Dispatch
import HTTP
import NIOCore
public import ReplicaCore

/// The peer port of a member that has no replica yet, for members that must exchange data before
/// they begin. Its methods block.
public final class PeerMeeting: Sendable {
    private let transport: PeerTransport
    private let own: ReplicaMember

    /// Listens until `close`.
    ///
    /// - Parameter offer: makes the `PeerStanding.offer` that answers a question. It may block.
    public init(
        _ configuration: ReplicaConfiguration, as own: ReplicaMember,
        offer: @escaping @Sendable (PeerHello) -> Bytes
    ) throws(ReplicaFailure) {
        var configuration: ReplicaConfiguration = configuration
        (configuration.name, configuration.members) = (own.name, [own])
        self.own = own
        transport = try PeerTransport.start(
            configuration, identity: 0, isNew: true,
            directory: ReplicaDirectory(configuration.directory), inbox: Mailbox(limit: 0),
            offer: Offer(make: offer))
    }

    /// The ports that it listens on.
    public var ports: [Int] { transport.listeners.compactMap { $0.localAddress?.port } }

    /// Asks all of these members once, and returns their answers in the same order.
    public func ask(
        _ members: [ReplicaMember], token: UInt64 = 0
    ) -> [Result<PeerStanding, PeerProtocolError>] {
        members.map { ask($0, token: token) }.map { answer in
            Result { try answer.wait() }.mapError {
                $0 as? PeerProtocolError ?? PeerProtocolError("it cannot be reached")
            }
        }
    }

    /// Frees the port.
    public func close() {
        transport.stop()
        // No answer may reach the event loop after the caller has shut it down.
        try? transport.loop.eventLoop.submit {}.wait()
        transport.offer?.queue.sync {}
    }

    /// Answers questions away from the event loop.
    struct Offer: Sendable {
        let make: @Sendable (PeerHello) -> Bytes
        let queue: DispatchQueue = DispatchQueue(label: "meeting")

        func answer(_ hello: PeerHello, as standing: PeerStanding, on channel: any Channel) {
            queue.async {
                guard channel.isActive else { return }
                var standing: PeerStanding = standing
                standing.offer = make(hello)
                let frame = ByteBuffer(bytes: PeerFrame.encoded(.standing, standing.encoded()))
                channel.writeAndFlush(frame).whenComplete { _ in channel.close(promise: nil) }
            }
        }
    }

    private func ask(_ member: ReplicaMember, token: UInt64) -> EventLoopFuture<PeerStanding> {
        let hello = PeerHello(
            clusterID: transport.clusterID, from: own, to: member.id, toName: member.name,
            token: token, purpose: .question)
        let loop: any EventLoop = transport.loop.eventLoop
        let answer: EventLoopPromise<PeerStanding> = loop.makePromise()
        let dialler = PeerDialler(tls: transport.tls, network: transport.network, eventLoop: loop)
        dialler.dial(member) { pipeline in
            try pipeline.addHandler(IdleStateHandler(readTimeout: .seconds(5)))
            try pipeline.addHandler(Question(hello, answer))
        }.cascadeFailure(to: answer)
        return answer.futureResult
    }

    private final class Question: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private let hello: PeerHello
        /// Its first result counts.
        private let answer: EventLoopPromise<PeerStanding>
        private var reader: PeerFrameReader = PeerFrameReader()

        init(_ hello: PeerHello, _ answer: EventLoopPromise<PeerStanding>) {
            (self.hello, self.answer) = (hello, answer)
            reader.bodyBytesMax = PeerFrame.bodyBytesMax
        }

        func channelActive(context: ChannelHandlerContext) {
            let frame = ByteBuffer(bytes: PeerFrame.encoded(.hello, hello.encoded()))
            context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            reader.append(unwrapInboundIn(data))
            do {
                guard let frame = try reader.next() else { return }
                guard frame.kind == .standing else { return fail(frame.body.readable, context) }
                answer.succeed(try PeerStanding(decoding: frame.body))
                context.close(promise: nil)
            } catch {
                fail("another program answers", context)
            }
        }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if event is IdleStateHandler.IdleStateEvent { fail("it does not answer", context) }
        }

        func channelInactive(context: ChannelHandlerContext) { fail("it hangs up", context) }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            fail(error is IOError ? "it hangs up" : "TLS: \(TLSFailure.text(error))", context)
        }

        private func fail(_ reason: String, _ context: ChannelHandlerContext) {
            answer.fail(PeerProtocolError(reason))
            context.close(promise: nil)
        }
    }
}
