import NIOCore

/// Charges a message that is still arriving to `HTTPLimits.uploads`, so that stalled calls cannot
/// use up the process's budget. A small message is not counted. Used on the event loop.
package struct PartialMessage {
    private var claim: ClaimPool.Claim?
    private var claimedBytes: Int = 0

    package init() {}

    /// Notes that the receiver now holds `bytes`, and returns false if there is no room for them.
    /// If they lose their room later, `evict` must drop them and fail the call.
    package mutating func hold<Receiver: AnyObject>(
        _ bytes: Int, of stream: any HTTPServerStream, by receiver: Receiver,
        evict: @escaping (Receiver) -> Void
    ) -> Bool {
        guard bytes >= ClaimPool.progressBytes else {
            release()
            return true
        }
        guard abs(bytes - claimedBytes) >= ClaimPool.progressBytes,
            let pass: ConnectionPass = stream.pass, let pool: ClaimPool = pass.uploads
        else { return true }
        if claim == nil {
            let fail = NIOLoopBound<() -> Void>(
                { [weak receiver] in receiver.map(evict) }, eventLoop: stream.eventLoop)
            claim = ClaimPool.Claim(in: pool, account: pass.account, on: stream.eventLoop) {
                pass.uploadRefused()
                fail.value()
            }
        }
        claimedBytes = bytes
        if claim?.hold(bytes + ClaimPool.progressBytes + pass.shareBytes) == true { return true }
        pass.uploadRefused()
        return false
    }

    /// The message is whole, or was dropped.
    package mutating func release() {
        if claimedBytes > 0 { (claim, claimedBytes) = (nil, 0) }
    }
}
