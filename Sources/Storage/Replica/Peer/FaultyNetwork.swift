import Basics
package import NIOCore

/// A set of connections that can be cut or delayed on purpose, for `martlet fault`.
///
/// It acts in both directions and below TLS, so the other ends need not know. A healthy
/// connection has no handler of this type in its pipeline, and so costs nothing per message.
package final class FaultyNetwork: Sendable {
    package enum Condition: Sendable {
        case healthy
        /// Open connections are closed, and new ones are closed before they carry a byte.
        case isolated
        /// Everything that is sent or received waits for `delayMilliseconds`.
        case delayed
    }

    /// A round trip between two delayed replicas takes four times this long. That must stay below
    /// the election timeout of 300 ms, or they could not elect a leader.
    package static let delayMilliseconds: Int64 = 50

    private struct State {
        var condition: Condition = .healthy
        var channels: [ObjectIdentifier: any Channel] = [:]
    }

    private let state: Locked<State> = Locked(State())

    package init() {}

    /// Adds a connection until it closes. Call it from the channel's initializer.
    package func admit(_ channel: any Channel) {
        let key = ObjectIdentifier(channel)
        state.withLock { $0.channels[key] = channel }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.channels[key] = nil } }
        adjust(channel)
    }

    /// Changes the condition of all connections, before any work that reaches their loops later.
    package func set(_ condition: Condition) {
        state.withLock { state in
            state.condition = condition
            // While the lock is held, no channel can finish closing, so its loop still runs.
            for channel in state.channels.values {
                channel.eventLoop.execute { self.adjust(channel) }
            }
        }
    }

    private func adjust(_ channel: any Channel) {
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        let delay: DelayHandler? = try? pipeline.handler(type: DelayHandler.self)
        // Adding a handler fails only on a channel that is closed.
        switch state.withLock({ $0.condition }) {
        case .healthy: if let delay { pipeline.removeHandler(delay, promise: nil) }
        case .isolated: try? pipeline.addHandler(CutHandler(), position: .first)
        case .delayed:
            if delay == nil { try? pipeline.addHandler(DelayHandler(), position: .first) }
        }
    }
}

/// Closes its connection as soon as that is open.
private final class CutHandler: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    func handlerAdded(context: ChannelHandlerContext) {
        if context.channel.isActive { context.close(promise: nil) }
    }

    func channelActive(context: ChannelHandlerContext) { context.close(promise: nil) }
}

/// Holds back what passes in either direction, and keeps its order. When the connection closes or
/// the handler is removed, it passes on at once what it still holds.
private final class DelayHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny
    typealias OutboundIn = NIOAny

    /// The events of one direction. It holds no more than arrives within one delay.
    private final class Line {
        private var held: CircularBuffer<() -> Void> = CircularBuffer()
        /// How many events have been passed on.
        private var passed: Int = 0

        func hold(on loop: any EventLoop, _ event: @escaping () -> Void) {
            held.append(event)
            let count: Int = passed + held.count
            _ = loop.assumeIsolated().scheduleTask(
                in: .milliseconds(FaultyNetwork.delayMilliseconds)
            ) { self.pass(upTo: count) }
        }

        func pass(upTo count: Int = .max) {
            while passed < count, let event: () -> Void = held.popFirst() {
                passed += 1
                event()
            }
        }
    }

    private let inbound: Line = Line()
    private let outbound: Line = Line()

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        inbound.hold(on: context.eventLoop) {
            context.fireChannelRead(data)
            context.fireChannelReadComplete()
        }
    }

    /// The end of the input must not overtake the input.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        inbound.hold(on: context.eventLoop) { context.fireUserInboundEventTriggered(event) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        inbound.pass()
        context.fireChannelInactive()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        outbound.hold(on: context.eventLoop) { context.writeAndFlush(data, promise: promise) }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        outbound.pass()
        context.close(mode: mode, promise: promise)
    }

    func removeHandler(
        context: ChannelHandlerContext, removalToken: ChannelHandlerContext.RemovalToken
    ) {
        inbound.pass()
        outbound.pass()
        context.leavePipeline(removalToken: removalToken)
    }

    /// The writes that a closed channel leaves here must fail while its event loop still runs.
    func handlerRemoved(context: ChannelHandlerContext) { outbound.pass() }
}
