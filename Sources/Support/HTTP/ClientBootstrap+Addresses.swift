package import NIOCore
package import NIOPosix

extension ClientBootstrap {
    /// As `connect(host:port:)`, but an IP address needs no resolver, and so no thread of one.
    package func connect(addressOrName host: String, port: Int) -> EventLoopFuture<any Channel> {
        guard (0...65_535).contains(port),
            let address = try? SocketAddress(ipAddress: host, port: port)
        else { return connect(host: host, port: port) }
        return connect(to: address)
    }
}
