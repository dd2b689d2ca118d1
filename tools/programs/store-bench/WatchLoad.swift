import Basics
import Documents
import EtcdMessages
import HTTP
import NIOCore
import Store

/// Watchers of one prefix, and writers: how many events arrive a second, and how late.
///
/// The value of each put is the time when it was sent; client and server share a clock.
final class WatchLoad: @unchecked Sendable {
    // Sendable because everything runs on one event loop.
    private let connections: [HTTPClientConnection]
    private let watchersEach: Int
    private var receivers: [WatchReceiver] = []
    private var created = 0
    private var times: [UInt32] = []
    private var expected = 0
    private var begun = 0
    private var onCreated: (() -> Void)?
    private var onAll: (() -> Void)?
    private var failure = ""

    init(_ connections: [HTTPClientConnection], watchersEach: Int) {
        self.connections = connections
        self.watchersEach = watchersEach
    }

    /// - Parameter writers: Each puts one value after the other, all on the first connection.
    func run(events: Int, writers: Int, valueBytes: Int) async throws -> String {
        let watchers = connections.count * watchersEach
        expected = watchers * events
        times.reserveCapacity(expected)
        let loop = connections[0].eventLoop
        await withCheckedContinuation { continuation in
            loop.execute {
                self.onCreated = { continuation.resume() }
                for connection in self.connections {
                    let receiver = WatchReceiver(self)
                    self.receivers.append(receiver)
                    receiver.open(connection, watchers: self.watchersEach)
                }
            }
        }
        let writer = connections[0]
        let start = MonotonicTime.now()
        await withCheckedContinuation { continuation in
            loop.execute {
                guard self.failure.isEmpty else { return continuation.resume() }
                self.onAll = { continuation.resume() }
                for number in 0..<writers {
                    let share = events / writers + (number < events % writers ? 1 : 0)
                    WatchWriter(self, writer, events: share, valueBytes: valueBytes).next()
                }
            }
        }
        let seconds = Double(MonotonicTime.now().nanoseconds - start.nanoseconds) / 1e9
        return Report(
            times: times, failed: expected - times.count, firstFailure: failure,
            seconds: seconds, writes: events
        ).json
    }

    /// Of the next put, so that those under way change different ones.
    func nextKey() -> Bytes {
        begun += 1
        return Workload.key(begun % 1000)
    }

    func watcherCreated() {
        created += 1
        guard created == connections.count * watchersEach else { return }
        onCreated?()
        onCreated = nil
    }

    /// - Parameter sent: the time in the event's value.
    func received(sent: UInt64, at now: MonotonicTime) {
        // Once it has failed the report is being made.
        guard failure.isEmpty else { return }
        times.append(UInt32(clamping: (now.nanoseconds &- sent) / 1000))
        if times.count == expected { finish() }
    }

    /// Too early, unless everything has arrived.
    func ended(_ why: String) {
        guard times.count < expected else { return }
        failure = why
        onCreated?()
        onCreated = nil
        finish()
    }

    private func finish() {
        onAll?()
        onAll = nil
    }
}

/// One watch stream with some watchers.
final class WatchReceiver: HTTPResponseReceiver, @unchecked Sendable {
    private let load: WatchLoad
    private var stream: (any HTTPClientStream)?
    /// The beginning of a message that is not whole yet.
    private var pending = ByteBuffer()
    /// Of the newest event of each watcher, by id: both stores count ids from 0.
    private var revisions: [UInt64] = []

    init(_ load: WatchLoad) {
        self.load = load
    }

    func open(_ connection: HTTPClientConnection, watchers: Int) {
        let head = HTTPClientRequest(
            method: "POST", target: "/etcdserverpb.Watch/Watch",
            headers: ["content-type": "application/grpc", "te": "trailers"])
        let stream = connection.open(head, endsRequest: false, receiver: self)
        self.stream = stream
        revisions = Array(repeating: 0, count: watchers)
        let request = WatchCreateRequest(WatchRequest(KeyRange.prefix(Workload.prefix)))
        for _ in 0..<watchers {
            var body = ByteBuffer()
            body.writeGRPCMessage(WatchStreamRequest.create(request).protobufBytes)
            stream.send(body)
        }
    }

    func receiveHead(status: Int, headers: HTTPHeaders) {}

    func receive(_ bytes: ByteBuffer) {
        stream?.consumed(bytes.readableBytes)
        pending.writeImmutableBuffer(bytes)
        let now = MonotonicTime.now()
        while let length: UInt32 = pending.getInteger(at: pending.readerIndex + 1),
            pending.readableBytes >= 5 + Int(length)
        {
            unsafe pending.withUnsafeReadableBytes { bytes in
                do throws(WatchFault) {
                    try take(unsafe WireFields(bytes, 5..<5 + Int(length)), at: now)
                } catch {
                    load.ended(error.text)
                }
            }
            pending.moveReaderIndex(forwardBy: 5 + Int(length))
        }
        pending.discardReadBytes()
    }

    /// Reads a `WatchResponse` in place: decoding its events would cost more than sending them.
    private func take(_ response: WireFields, at now: MonotonicTime) throws(WatchFault) {
        var response = response
        var watcher: UInt64 = 0
        while let field = try response.next() {
            switch field.number {
            case 2: watcher = field.value
            case 3: load.watcherCreated()
            case 4: throw WatchFault(text: "a watch was cancelled")
            case 11: try take(event: response.within(field), of: watcher, at: now)
            default: break
            }
        }
    }

    private func take(
        event: WireFields, of watcher: UInt64, at now: MonotonicTime
    ) throws(WatchFault) {
        var event = event
        var revision: UInt64 = 0
        var sent: UInt64?
        while let field = try event.next() {
            guard field.number == 2 else { continue }
            var keyValue = event.within(field)
            while let field = try keyValue.next() {
                if field.number == 3 { revision = field.value }
                if field.number == 5 { sent = keyValue.firstEightBytes(of: field) }
            }
        }
        guard let sent else { throw WatchFault(text: "an event without its value") }
        guard watcher < revisions.count else { throw WatchFault(text: "an unknown watcher") }
        let last = revisions[Int(watcher)]
        guard last == 0 || revision == last + 1 else {
            throw WatchFault(text: "revision \(revision) came after \(last)")
        }
        revisions[Int(watcher)] = revision
        load.received(sent: sent, at: now)
    }

    func receiveEnd(trailers: HTTPHeaders) { load.ended("a watch ended: \(trailers.fields)") }
    func failed(_ error: HTTPError) { load.ended("a watch failed: \(error)") }
}

/// Puts one after the other.
final class WatchWriter: HTTPResponseReceiver, @unchecked Sendable {
    private let load: WatchLoad
    private let connection: HTTPClientConnection
    private var left: Int
    private let padding: Bytes
    private var stream: (any HTTPClientStream)?

    init(
        _ load: WatchLoad, _ connection: HTTPClientConnection, events: Int, valueBytes: Int
    ) {
        self.load = load
        self.connection = connection
        left = events
        padding = Bytes(repeating: 0x2e, count: max(0, valueBytes - 8))
    }

    func next() {
        guard left > 0 else { return }
        left -= 1
        var value = ByteWriter(reserving: 8 + padding.count)
        value.writeLittleEndian(MonotonicTime.now().nanoseconds)
        value.write(padding)
        let put = PutRequest(key: load.nextKey(), value: value.bytes)
        var body = ByteBuffer()
        body.writeGRPCMessage(put.protobufBytes)
        let head = HTTPClientRequest(
            method: "POST", target: "/etcdserverpb.KV/Put",
            headers: ["content-type": "application/grpc", "te": "trailers"])
        let stream = connection.open(head, endsRequest: false, receiver: self)
        self.stream = stream
        stream.send(body)
        stream.end()
    }

    func receiveHead(status: Int, headers: HTTPHeaders) { endIfRefused(headers) }
    func receive(_ bytes: ByteBuffer) { stream?.consumed(bytes.readableBytes) }

    func receiveEnd(trailers: HTTPHeaders) {
        endIfRefused(trailers)
        next()
    }

    func failed(_ error: HTTPError) { load.ended("a put failed: \(error)") }

    /// The watchers would wait for ever for a put that was refused.
    private func endIfRefused(_ headers: HTTPHeaders) {
        guard let status = GRPCStatus(trailers: headers), status.code != .ok else { return }
        left = 0
        load.ended("a put failed: \(status)")
    }
}
