import Glibc
import NIOCore

extension ChannelOption where Self == ChannelOptions.Types.SocketOption {
    /// The hop limit of the packets to this address, by which NetworkPolicies know the proxy.
    static func hopLimit(to address: SocketAddress) -> Self {
        address.protocol == .inet6
            ? Self(level: .ipv6, name: NIOBSDSocket.Option(rawValue: IPV6_UNICAST_HOPS))
            : Self(level: .ip, name: NIOBSDSocket.Option(rawValue: IP_TTL))
    }
}
