import Basics
import Dispatch
import HostState

/// Calls a handler while events of some multicast groups are queued, until it is released.
final class NetlinkListener: Sendable {
    let socket: NetlinkSocket
    private let source: Locked<any DispatchSourceRead>

    init(
        _ family: NetlinkSocket.Family, groups: [Int],
        _ handler: @escaping @Sendable (NetlinkSocket) -> Void
    ) throws {
        let socket = try NetlinkSocket(family)
        try socket.join(groups)
        self.socket = socket
        source = Locked(
            DispatchSource.makeReadSource(fileDescriptor: socket.descriptor, queue: .global()))
        source.withLock { source in
            source.setEventHandler { handler(socket) }
            source.resume()
        }
    }

    deinit { source.withLock { $0.cancel() } }
}
