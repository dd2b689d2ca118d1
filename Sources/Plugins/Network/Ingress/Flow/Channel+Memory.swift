import Glibc
import NIOCore
import NIOSSL

/// Used on the channel's event loop.
extension Channel {
    /// The memory that it takes while it is idle.
    var fixedBytes: Int { Holding.socketBytes + (tlsContext == nil ? 0 : Holding.tlsBytes) }

    var unsentBytes: Int { (try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    /// Resets the connection. An orderly close would keep the unsent bytes while TLS waits for the
    /// peer, and could pass for the end of a response.
    func drop() {
        _ = (self as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
        if let tlsContext { tlsContext.close(promise: nil) } else { close(promise: nil) }
    }

    var tlsContext: ChannelHandlerContext? {
        try? pipeline.syncOperations.context(handlerType: NIOSSLHandler.self)
    }
}
