import Basics
public import HTTP
public import NIOCore
import ObjectCache
public import Store

/// An agent's end of its tunnels: it keeps one to each server, unless that server has parked it.
///
/// Tunnels stay parked only while the watch for servers' requests works. In any outage of the
/// node's own server, or of the store, the agent therefore holds all of its tunnels.
public final class TunnelKeeper: Sendable {
    private enum Need { case always, parked, requested }

    /// The tunnel to one server.
    private final class Line: Sendable {
        let need: Locked<Need> = Locked(.always)
        let isClosed: Locked<Bool> = Locked(false)
        let wakeup = Wakeup()

        func release(_ reason: Need) {
            need.withLock { $0 = reason }
            wakeup.signal()
        }
    }

    private struct State {
        var watch: (any WatchStream)?
        /// With the name that its server gave.
        var parked: [ObjectIdentifier: (line: Line, server: Bytes)] = [:]
    }

    private struct Handler: HTTPHandler {
        let park: @Sendable (_ server: Bytes) async -> Bool
        let next: any HTTPHandler

        func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            if TunnelPaths.isForbidden(method: head.method, path: head.path) {
                return AsyncHTTPHandler(bodyBytesMax: 0) { _, writer in
                    let reason: String = "this path is not open to a proxied request"
                    writer.respond(status: 403, body: Bytes(reason.utf8))
                }.handle(head, stream)
            }
            guard head.path == TunnelParking.path else { return next.handle(head, stream) }
            return AsyncHTTPHandler(bodyBytesMax: 1024) { request, writer in
                let isParked: Bool = request.body.isEmpty ? false : await park(request.body)
                writer.respond(status: isParked ? 200 : 503)
            }.handle(head, stream)
        }
    }

    private let key: KeyRange
    private let store: any Store
    private let tls: TLSClientOptions
    private let group: any EventLoopGroup
    private let state: Locked<State> = Locked(State())

    public init(node: String, store: any Store, tls: TLSClientOptions, group: any EventLoopGroup) {
        key = .key(TunnelParking.key(of: node))
        self.store = store
        self.tls = tls
        self.group = group
    }

    deinit {
        state.withLock { $0.watch }?.cancel()
    }

    /// Serves one server's requests until the task is cancelled. `onContact` starts whenever the
    /// server is reached anew, and is cancelled when it is lost. Parking counts as neither.
    public func serve(
        _ server: GRPCChannel.Endpoint, handler: any HTTPHandler,
        onContact: @escaping @Sendable () async -> Void
    ) async {
        var delay: Int = 50
        var contact: Task<Void, Never>?
        while !Task.isCancelled {
            let line = Line()
            defer { state.withLock { $0.parked[ObjectIdentifier(line)] = nil } }
            if let tunnel = try? await HTTPTunnel.serve(
                host: server.host, port: server.port, tls: tls, group: group,
                handler: Handler(park: { await self.park(line, for: $0) }, next: handler))
            {
                delay = 50
                contact = contact ?? Task { await onContact() }
                await withTaskCancellationHandler {
                    await tunnel.waitUntilClosed()
                } onCancel: {
                    tunnel.close()
                }
                line.isClosed.withLock { $0 = true }
            }
            if await waitWhileParked(line) == .requested { continue }
            contact.take()?.cancel()
            try? await Task.sleep(for: .milliseconds(delay))
            delay = min(delay * 2, 1_000)
        }
        contact?.cancel()
    }

    /// The time limit finds a server that can no longer ask.
    private func waitWhileParked(_ line: Line) async -> Need {
        let most: UInt64 = TunnelParking.millisecondsMax
        let end = MonotonicTime.now().advanced(milliseconds: .random(in: most / 2...most))
        while line.need.withLock({ $0 }) == .parked, MonotonicTime.now() < end, !Task.isCancelled {
            await line.wakeup.wait(until: end)
        }
        return line.need.withLock { $0 }
    }

    /// False if requests cannot be watched.
    private func park(_ line: Line, for server: Bytes) async -> Bool {
        guard let now: Int64 = try? await store.range(RangeRequest(key)).revision else {
            return false
        }
        let opened: (any WatchStream)? = state.withLock { state in
            guard !line.isClosed.withLock({ $0 }) else { return nil }
            line.need.withLock { $0 = .parked }
            state.parked[ObjectIdentifier(line)] = (line, server)
            guard state.watch == nil else { return nil }
            state.watch = store.watch(
                WatchRequest(key, startRevision: now + 1, excludesDeletes: true))
            return state.watch
        }
        if let opened { follow(opened) }
        return true
    }

    private func follow(_ watch: any WatchStream) {
        watch.next(bytesMax: 4096) { [weak self] result in
            guard let self else { return }
            guard case .success(let batch) = result else {
                return state.withLock { state in
                    for entry in state.parked.values { entry.line.release(.always) }
                    state = State()
                }
            }
            for entry in state.withLock({ $0.parked }).values
            where batch.events.contains(where: { $0.keyValue.value == entry.server }) {
                entry.line.release(.requested)
            }
            follow(watch)
        }
    }
}
