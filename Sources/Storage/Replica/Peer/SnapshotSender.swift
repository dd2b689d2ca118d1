import Basics
import Keyspace
import NIOCore
import NIOPosix
import ReplicaCore

/// Streams a snapshot file to a peer, from where the peer's own ends; blocks its thread until the
/// peer has made a keyspace of it.
final class SnapshotSender: Sendable {
    private let transport: PeerTransport
    private let member: ReplicaMember
    private let hello: PeerHello
    private let term: UInt64
    private let oldest: UInt64

    init(
        transport: PeerTransport, member: ReplicaMember, hello: PeerHello, term: UInt64,
        oldest: UInt64
    ) {
        self.transport = transport
        self.member = member
        self.hello = hello
        self.term = term
        self.oldest = oldest
    }

    func run(_ keyspace: Keyspace) {
        // Raft's messages must not wait until a chunk is encrypted. The loop's thread leaves as
        // much to others as this one, which makes it.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { try? group.syncShutdownGracefully() }
        var succeeded = false
        do {
            try send(keyspace, on: group.next())
            succeeded = true
        } catch {
            // Raft probes the member again, and asks for a snapshot again.
        }
        transport.inbox.sendAlways(.snapshotSent(to: member.id, succeeded: succeeded))
    }

    private func send(_ keyspace: Keyspace, on eventLoop: any EventLoop) throws {
        let welcome = eventLoop.makePromise(of: SnapshotResumePoint.self)
        let done = eventLoop.makePromise(of: Void.self)
        let hello = hello
        let dialler = PeerDialler(
            tls: transport.tls, network: transport.network, eventLoop: eventLoop)
        let dialled = dialler.dial(member) { pipeline in
            try pipeline.addHandler(SenderHandler(hello, welcome: welcome, done: done))
        }
        let channel: any Channel
        do {
            channel = try dialled.wait()
        } catch {
            welcome.fail(error)
            done.fail(error)
            throw error
        }
        defer { channel.close(promise: nil) }
        let point = try welcome.futureResult.wait()
        let feed = SnapshotFeed { [transport, oldest] written throws(ReplicaFailure) in
            try SnapshotSource.choose(
                keyspace, in: transport.directory, clusterID: transport.clusterID, resuming: point,
                oldest: oldest, written: written)
        }
        defer { feed.end() }
        try write(.snapshotBegin, feed.begin(resuming: point).encoded(), channel)
        while let chunk = try feed.next() { try write(.snapshotChunk, chunk, channel) }
        var writer = ByteWriter()
        writer.writeLittleEndian(term)
        try write(.snapshotEnd, writer.bytes, channel)
        try done.futureResult.wait()
    }

    /// One chunk at a time: the peer's disk sets the pace.
    private func write(_ kind: PeerFrame.Kind, _ body: Bytes, _ channel: any Channel) throws {
        let buffer = channel.allocator.buffer(bytes: PeerFrame.encoded(kind, body))
        try channel.writeAndFlush(buffer).wait()
    }

    private final class SenderHandler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private let hello: PeerHello
        private let welcome: EventLoopPromise<SnapshotResumePoint>
        private let done: EventLoopPromise<Void>
        private var reader = PeerFrameReader()

        init(
            _ hello: PeerHello, welcome: EventLoopPromise<SnapshotResumePoint>,
            done: EventLoopPromise<Void>
        ) {
            self.hello = hello
            self.welcome = welcome
            self.done = done
        }

        func channelActive(context: ChannelHandlerContext) {
            let frame = PeerFrame.encoded(.hello, hello.encoded())
            context.writeAndFlush(
                wrapOutboundOut(context.channel.allocator.buffer(bytes: frame)), promise: nil)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let bytes = unwrapInboundIn(data)
            reader.append(bytes)
            do throws(PeerProtocolError) {
                while let frame = try reader.next() {
                    if frame.kind == .welcome {
                        try greeted(frame.body)
                    } else if frame.kind == .snapshotDone, frame.body.isEmpty {
                        done.succeed(())
                    } else {
                        throw PeerProtocolError(String(decoding: frame.body, as: UTF8.self))
                    }
                }
            } catch {
                fail(error)
                context.close(promise: nil)
            }
        }

        private func greeted(_ body: Bytes) throws(PeerProtocolError) {
            do throws(DecodingFailure) {
                welcome.succeed(try SnapshotResumePoint(decoding: body))
            } catch {
                throw PeerProtocolError("\(error)")
            }
        }

        private func fail(_ error: any Error) {
            welcome.fail(error)
            done.fail(error)
        }

        func channelInactive(context: ChannelHandlerContext) {
            fail(ChannelError.ioOnClosedChannel)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            fail(error)
            context.close(promise: nil)
        }
    }
}
