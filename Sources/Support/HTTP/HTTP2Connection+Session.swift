import Basics
import NIOCore

/// What nghttp2 found in the bytes that came.
extension HTTP2Connection: HTTP2SessionDelegate {
    private func stream(_ id: Int32) -> HTTP2Stream? {
        if let lastStream, lastStream.loopID == id { return lastStream }
        let stream = streams[id]
        lastStream = stream
        return stream
    }

    func beginHeaders(stream id: Int32, opens: Bool) {
        intake.begin()
        guard opens, service != nil else { return }
        let stream = HTTP2Stream(self, id: id)
        streams[id] = stream
        if streams.count > HTTPLimits.freeStreams { stream.loopOpenedAmongMany = .now() }
        lastStream = stream
    }

    func header(
        stream id: Int32, name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>
    ) {
        unsafe intake.add(name, value, bytesMax: limits.headerBytesMax)
    }

    func endHeaders(stream id: Int32, isTrailers: Bool, endsStream: Bool) {
        let (head, isSame) = intake.finish()
        if !isSame { lastBeginning = nil }
        guard let stream = stream(id) else { return }
        if service != nil {
            if stream.loopReceiver == nil, !stream.loopIsClosed {
                stream.isBodyless = endsStream
                begin(stream, head)
            } else if let fault = endsStream ? head.trailersFault : "headers within a body" {
                refuse(stream, fault)
            }
            if endsStream { endOfData(stream: id) }
            return
        }
        // An interim answer (1xx) comes before the one that counts.
        if head.status >= 100, head.status < 200 { return }
        guard head.bytes <= limits.headerBytesMax else {
            session?.submitReset(stream: id, errorCode: HTTP2ErrorCode.enhanceYourCalm)
            return
        }
        if head.status != 0 {
            stream.loopResponseReceiver?.receiveHead(
                status: head.status, headers: head.headers, endsStream: endsStream)
            if endsStream { end(stream, trailers: [:]) }
        } else if endsStream {
            end(stream, trailers: head.headers)
        }
    }

    /// A request's head is complete.
    private func begin(_ stream: HTTP2Stream, _ head: HTTP2IncomingHead) {
        guard let service else { return }
        service.pass?.requestBegan(among: streams.count)
        guard bufferedBytes <= limits.connectionBufferedBytesMax,
            charge(stream, headBytes: head.bytes)
        else {
            stream.loopReceiver = IgnoringReceiver(stream)
            session?.submitReset(stream: stream.loopID, errorCode: HTTP2ErrorCode.refusedStream)
            return
        }
        guard head.bytes <= limits.headerBytesMax else {
            complain("headers of over \(limits.headerBytesMax) bytes are refused", closes: false)
            stream.loopReceiver = IgnoringReceiver(stream)
            return stream.respond(status: 431, headers: ["content-length": "0"], body: nil)
        }
        stream.loopDropsBody = head.method == "HEAD"
        stream.loopBodyBytesLeft = head.contentLength
        if lastBeginning == nil {
            if let fault = head.requestFault { return refuse(stream, fault) }
            var request: HTTPRequestHead = HTTPRequestHead(head, peer: service.peer)
            request.remoteAddress = service.remoteAddress
            lastBeginning = service.handler.beginning(request)
        }
        stream.loopReceiver = lastBeginning?(stream)
    }

    /// Whether there is memory for one more open request, which keeps its headers.
    private func charge(_ stream: HTTP2Stream, headBytes: Int) -> Bool {
        let own =
            (headBytes > HTTPLimits.freeHeadBytes ? headBytes : 0)
            + (streams.count > HTTPLimits.freeStreams ? HTTPLimits.streamBytes : 0)
        guard own > 0, let budget = limits.budget else { return true }
        let bytesMax = budget.limitBytes / HTTPLimits.streamsShare
        guard !budget.isExhausted, openBytes + own <= bytesMax else {
            complain("no memory for more than \(streams.count - 1) open requests", closes: false)
            return false
        }
        openBytes += own
        stream.loopCharge = BudgetShare(own, of: budget)
        return true
    }

    /// A malformed request ends its stream (RFC 9113, 8.1.1), and nothing of it is handed on.
    private func refuse(_ stream: HTTP2Stream, _ fault: String) {
        complain(fault, closes: false)
        if stream.loopReceiver == nil { stream.loopReceiver = IgnoringReceiver(stream) }
        stream.loopIsRefused = true
        session?.submitReset(stream: stream.loopID, errorCode: HTTP2ErrorCode.protocolError)
    }

    func data(stream id: Int32, _ bytes: UnsafeRawBufferPointer) {
        // Returned at once, so that an unread stream holds back only its own window.
        session?.consumeConnection(bytes.count)
        guard let stream = stream(id) else { return }
        stream.loopUnconsumed += bytes.count
        if stream.loopIsClosed {
            // A whole window may have been under way before the client saw the response. Except on
            // a guarded port, a handler may have widened it up to that of the connection.
            let window: Int32 =
                limits.isGuarded ? limits.streamWindowBytes : limits.connectionWindowBytes
            if stream.loopUnconsumed > limits.droppedBodyBytesMax + Int(window) {
                session?.submitReset(stream: id, errorCode: HTTP2ErrorCode.none)
            } else {
                session?.consume(stream: id, bytes.count)
            }
            return
        }
        if let left = stream.loopBodyBytesLeft {
            stream.loopBodyBytesLeft = left - bytes.count
            if left < bytes.count, !stream.loopIsRefused {
                refuse(stream, "a body longer than its content-length")
            }
        }
        if stream.loopIsRefused { return stream.consumed(bytes.count) }
        let buffer = unsafe session?.slice(bytes) ?? ByteBuffer(bytes: bytes)
        if let receiver = stream.loopReceiver {
            receiver.receive(buffer)
        } else if let receiver = stream.loopResponseReceiver {
            receiver.receive(buffer)
        } else {
            stream.consumed(bytes.count)
        }
    }

    func endOfData(stream id: Int32) {
        guard let stream = stream(id), !stream.loopRemoteEnded else { return }
        guard service != nil else { return end(stream, trailers: [:]) }
        stream.loopRemoteEnded = true
        // curl 7 ends its upload at an error. It notices that this has closed the stream only when
        // another frame arrives, and until then waits for more of a response without a length.
        if stream.loopIsClosed, stream.loopHasErrorHead { session?.submitPing() }
        if let left = stream.loopBodyBytesLeft, left > 0, !stream.loopIsRefused {
            refuse(stream, "a body shorter than its content-length")
        }
        if !stream.loopIsRefused { stream.loopReceiver?.receiveEnd() }
    }

    /// The end of an answer.
    private func end(_ stream: HTTP2Stream, trailers: HTTPHeaders) {
        guard !stream.loopRemoteEnded else { return }
        stream.loopRemoteEnded = true
        let receiver = stream.loopResponseReceiver
        stream.loopResponseReceiver = nil
        receiver?.receiveEnd(trailers: trailers)
    }

    func sentEnd(stream id: Int32) {
        guard let stream = stream(id) else { return }
        stream.loopSentEnd = true
        guard service != nil, !stream.loopRemoteEnded else { return }
        // An early answer: the client need not send the rest of its request.
        if limits.isGuarded { service?.pass?.uploadRefused() }
        // A body without a length may be half of a conversation, but an error ends that too.
        let isUpload: Bool =
            limits.isGuarded || stream.loopBodyBytesLeft != nil || stream.loopHasErrorHead
        guard isUpload, streams.count <= HTTPLimits.freeStreams else {
            session?.submitReset(stream: id, errorCode: HTTP2ErrorCode.none)
            return
        }
        // curl 7 loses the response if its upload is reset. The exchange ends here, and the rest
        // of the body is discarded until the client ends the stream.
        stream.loopIsRefused = true
        if stream.loopUnconsumed > 0 { session?.consume(stream: id, stream.loopUnconsumed) }
        finish(stream, .connectionClosed)
    }

    func closed(stream id: Int32, errorCode: UInt32) {
        guard let stream = streams.removeValue(forKey: id) else { return }
        if lastStream === stream { lastStream = nil }
        let code: HTTPError.Code =
            switch errorCode {
            case HTTP2ErrorCode.refusedStream: .refused
            case HTTP2ErrorCode.cancel: .cancelled
            default: .reset
            }
        finish(stream, HTTPError(code, "stream closed by the peer (HTTP/2 error \(errorCode))"))
    }

    /// Limits rapid resets. A client that drops many established streams together, such as all
    /// its watches, pays for the first `freeStreams` of them only.
    func resetReceived(stream id: Int32) {
        guard service != nil else { return }
        guard let stream = stream(id) else { return idleFrameReceived(cost: HTTPLimits.pingCost) }
        if let opened = stream.loopOpenedAmongMany,
            stream.loopHasFlushedHead || opened + .seconds(1) < .now()
        {
            return
        }
        guard !resets.take(1, now: .now()) else { return }
        complain("too many cancelled requests")
        session?.terminate(errorCode: HTTP2ErrorCode.enhanceYourCalm)
    }

    func pingAcknowledged() { awaitsPing = false }

    func goAwayReceived() { isGoingAway = true }

    func sentGoAway(errorCode: UInt32) {
        if errorCode != HTTP2ErrorCode.none, !isGoingAway { complain("HTTP/2 error \(errorCode)") }
    }

    func offer(stream id: Int32, bytesMax: Int) -> HTTP2Session.Offer {
        guard let stream = stream(id) else { return HTTP2Session.Offer(count: 0, isEnd: true) }
        stream.loopHasFlushedHead = true
        let offer: HTTP2Session.Offer = stream.loopOffer(bytesMax: bytesMax)
        if offer.count == 0 { noteWritable(stream) }
        return offer
    }

    func move(stream id: Int32, _ count: Int, to output: inout HTTP2Output) {
        guard let stream = stream(id) else { preconditionFailure("stream \(id) has just offered") }
        stream.loopMove(count, to: &output)
        bufferedBytes -= count
        noteWritable(stream)
    }
}

extension HTTPRequestHead {
    fileprivate init(_ head: HTTP2IncomingHead, peer: PeerIdentity?) {
        let (path, query) = HTTPRequestHead.split(target: head.target)
        let authority = head.authority.isEmpty ? head.headers.first("host") ?? "" : head.authority
        self.init(
            method: head.method, path: path, query: query, headers: head.headers,
            authority: authority, isHTTP2: true, peer: peer)
    }
}
