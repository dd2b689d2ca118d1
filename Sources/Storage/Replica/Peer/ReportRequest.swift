import Basics
import HTTP
import NIOCore
import ReplicaCore

/// Asks a peer for its report, on a connection of its own.
final class ReportRequest: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    static let timeoutSeconds: Int64 = 2

    private let hello: PeerHello
    /// The first outcome counts.
    private let answer: EventLoopPromise<MemberSurvey.Answer>
    private var reader: PeerFrameReader = PeerFrameReader()

    private init(_ hello: PeerHello, _ answer: EventLoopPromise<MemberSurvey.Answer>) {
        self.hello = hello
        self.answer = answer
        reader.bodyBytesMax = 1 << 20
    }

    /// Succeeds within `timeoutSeconds`, whatever the peer does.
    static func send(
        to member: ReplicaMember, _ transport: PeerTransport
    ) -> EventLoopFuture<MemberSurvey.Answer> {
        let loop: any EventLoop = transport.loop.eventLoop
        let answer = loop.makePromise(of: MemberSurvey.Answer.self)
        let hello: PeerHello = transport.hello(to: member, .report)
        loop.scheduleTask(in: .seconds(timeoutSeconds)) {
            answer.succeed(.failure("no answer within \(timeoutSeconds) s"))
        }
        let dialler = PeerDialler(tls: transport.tls, network: transport.network, eventLoop: loop)
        dialler.dial(member) { pipeline in
            try pipeline.addHandler(ReportRequest(hello, answer))
        }.whenComplete { result in
            switch result {
            case .success(let channel):
                answer.futureResult.whenComplete { _ in channel.close(promise: nil) }
            case .failure(let error): answer.succeed(.failure(ConnectFailure.text(error)))
            }
        }
        return answer.futureResult
    }

    func channelActive(context: ChannelHandlerContext) {
        let frame = ByteBuffer(bytes: PeerFrame.encoded(.hello, hello.encoded()))
        context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        reader.append(unwrapInboundIn(data))
        do {
            guard let frame = try reader.next() else { return }
            guard frame.kind == .report else {
                return answer.succeed(.failure(String(decoding: frame.body, as: UTF8.self)))
            }
            let report = try MemberReport(decoding: frame.body)
            guard report.memberID == hello.to || report.memberID == 0 else {
                throw PeerProtocolError("this is member \(String(report.memberID, radix: 16))")
            }
            answer.succeed(.report(report))
        } catch {
            answer.succeed(.failure("\(error)"))
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        answer.succeed(.failure("the connection was closed"))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let text: String =
            error is IOError ? ConnectFailure.text(error) : "TLS: \(TLSFailure.text(error))"
        answer.succeed(.failure(text))
    }
}
