public import Basics
import CMartlet
import HTTP
public import NIOCore

/// Which addresses a process may dial because a namespaced object names them.
///
/// Servers on a host's loopback or on its link trust whoever can reach them, so the author of an
/// EndpointSlice, a Service or a probe must not reach them through Martlet.
public struct DialRule: Sendable {
    /// For addresses that an administrator chose, and for pods on the host's network.
    public static let unrestricted: DialRule = DialRule(exempt: hostRanges)
    /// Without root, pods have addresses in 127.64.0.0/10.
    public static let forObjects: DialRule = DialRule(
        exempt: martlet_can_isolate() ? [] : [IPNetwork("127.64.0.0/10")].compactMap { $0 })

    private static let hostRanges: [IPNetwork] = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "::/127", "fe80::/10",
    ].compactMap { IPNetwork($0) }

    private let exempt: [IPNetwork]

    public init(exempt: [IPNetwork]) { self.exempt = exempt }

    /// False for unspecified, loopback and link-local addresses, also when mapped into IPv6.
    public func allows(_ address: IPAddress) -> Bool {
        let isMapped: Bool = address.isIPv6 && address.value >> 32 == 0xffff
        let plain: IPAddress =
            isMapped ? IPAddress(v4: UInt32(truncatingIfNeeded: address.value)) : address
        return !Self.hostRanges.contains { $0.contains(plain) }
            || exempt.contains { $0.contains(plain) }
    }

    /// Makes a new channel refuse such addresses. It sees each one that a name resolves to.
    public func enforce(on channel: any Channel) -> EventLoopFuture<Void> {
        channel.pipeline.addHandler(DialGuard(rule: self))
    }
}

private final class DialGuard: ChannelOutboundHandler, Sendable {
    typealias OutboundIn = NIOAny

    private let rule: DialRule

    init(rule: DialRule) { self.rule = rule }

    func connect(
        context: ChannelHandlerContext, to address: SocketAddress, promise: EventLoopPromise<Void>?
    ) {
        if let target = address.ipAddress.flatMap({ IPAddress($0) }), rule.allows(target) {
            return context.connect(to: address, promise: promise)
        }
        promise?.fail(
            HTTPError(.connect, "loopback, link-local and unspecified addresses are not allowed"))
    }
}
