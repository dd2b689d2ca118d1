import Basics
import HTTP
import NIOCore

/// One gRPC call whose answers are read in place. It lives on the connection's event loop.
final class ResponseReader: HTTPResponseReceiver, @unchecked Sendable {
    typealias Take = (WireFields) throws(WatchFault) -> Void

    private let take: Take
    private let end: (String?) -> Void
    private var stream: (any HTTPClientStream)?
    private var pending = ByteBuffer()
    private var failure: String?
    private var hasStatus: Bool = false

    /// - Parameters:
    ///   - take: gets each message.
    ///   - end: is called once, with the reason if the call has failed or `take` has thrown.
    init(take: @escaping Take, end: @escaping (String?) -> Void) {
        (self.take, self.end) = (take, end)
    }

    func call(
        _ path: String, _ message: Bytes, on connection: HTTPClientConnection,
        staysOpen: Bool = false
    ) {
        let head = HTTPClientRequest(
            method: "POST", target: path,
            headers: ["content-type": "application/grpc", "te": "trailers"])
        let stream: any HTTPClientStream = connection.open(head, endsRequest: false, receiver: self)
        self.stream = stream
        var body: ByteBuffer = ByteBufferAllocator().buffer(capacity: message.count + 5)
        body.writeGRPCMessage(message)
        stream.send(body)
        if !staysOpen { stream.end() }
    }

    func receiveHead(status: Int, headers: HTTPHeaders) {
        if status != 200 { failure = "HTTP \(status)" }
        noteStatus(in: headers)
    }

    func receive(_ bytes: ByteBuffer) {
        stream?.consumed(bytes.readableBytes)
        if pending.readableBytes == 0 {
            pending = bytes
        } else {
            pending.writeImmutableBuffer(bytes)
        }
        while stream != nil, let length: UInt32 = pending.getInteger(at: pending.readerIndex + 1),
            pending.readableBytes >= 5 + Int(length)
        {
            unsafe pending.withUnsafeReadableBytes { bytes in
                do throws(WatchFault) {
                    try take(unsafe WireFields(bytes, 5..<5 + Int(length)))
                } catch {
                    finish(error.text)
                }
            }
            pending.moveReaderIndex(forwardBy: 5 + Int(length))
        }
        if pending.readableBytes > 0 { pending.discardReadBytes() }
    }

    func receiveEnd(trailers: HTTPHeaders) {
        noteStatus(in: trailers)
        finish(failure ?? (hasStatus ? nil : "no gRPC status"))
    }

    func failed(_ error: HTTPError) { finish("\(error)") }

    private func noteStatus(in headers: HTTPHeaders) {
        guard let status = GRPCStatus(trailers: headers) else { return }
        hasStatus = true
        if status.code != .ok { failure = "\(status)" }
    }

    private func finish(_ reason: String?) {
        guard stream != nil else { return }
        stream = nil
        end(reason)
    }
}
