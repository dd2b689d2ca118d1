import Basics
public import HTTP
public import NIOCore
import NIOPosix

/// An HTTP/2 connection to a Unix socket, made on first use and again after it has closed.
public final class LocalConnection: Sendable {
    private let path: String
    private let group: any EventLoopGroup
    private let current: Locked<HTTPClientConnection?> = Locked(nil)

    public init(path: String, group: any EventLoopGroup) {
        self.path = path
        self.group = group
    }

    public func connection() async throws -> HTTPClientConnection {
        if let known = current.withLock({ $0 }), known.isOpen { return known }
        let made: HTTPClientConnection = try await ClientBootstrap(group: group)
            .connect(unixDomainSocketPath: path) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try HTTPClientConnection(
                        channel: channel, authority: "local", limits: HTTPLimits())
                }
            }
        let chosen: HTTPClientConnection = current.withLock { current in
            if let current, current.isOpen { return current }
            current = made
            return made
        }
        if chosen !== made { made.close() }
        return chosen
    }
}
