public import Basics

/// The formats that arrive from clients, pods and other servers over the network.
public enum NetworkFuzzTarget: String, CaseIterable, Sendable {
    /// Requests and responses as the ingress reads and rewrites them.
    case http1 = "ingress-http1"
    case dnsMessage = "dns-message"
    /// WebSocket and SPDY, as exec, attach and port-forward use them.
    case streamFrames = "stream-frames"

    /// Ends the process when the property does not hold.
    public func run(_ input: Bytes) async {
        switch self {
        case .http1: HTTP1Property.check(input)
        case .dnsMessage: DNSProperty.check(input)
        case .streamFrames: await StreamFrameProperty.check(input)
        }
    }
}
