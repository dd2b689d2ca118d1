import HTTP
public import NIOCore

/// Where a CRI runtime or a kubelet serves an exec, attach or port-forward by SPDY.
public struct StreamingURL: Sendable {
    private let target: String
    /// Nil for a URL without a port.
    private let backend: Backend?
    private let tls: BackendTLS?
    private let client: BackendClient

    /// A runtime's single-use URL.
    public init(_ url: String, group: any EventLoopGroup) {
        let rest: Substring = url.drop { $0 != "/" }.dropFirst(2)
        let authority: Substring = rest.prefix { $0 != "/" }
        target = String(rest[authority.endIndex...])
        backend = authority.lastIndex(of: ":").flatMap { colon in
            let host = String(authority[..<colon]).filter { $0 != "[" && $0 != "]" }
            return Int(authority[colon...].dropFirst()).map { .address(host: host, port: $0) }
        }
        tls = url.hasPrefix("https:") ? .unverified : nil
        client = BackendClient(group: group)
    }

    /// A path and query at a kubelet's port.
    public init(target: String, at backend: Backend, tls: BackendTLS, client: BackendClient) {
        self.target = target
        self.backend = backend
        self.tls = tls
        self.client = client
    }

    public func command(_ streams: CommandStreams) async throws -> any RuntimeChannels {
        try await connect("v4.channel.k8s.io") { channels in
            for channel in streams.channels {
                let type: String = SPDYChannels.streamTypes[Int(channel)]
                try await channels.open(["streamtype": type], sends: channel, receives: channel)
            }
        }
    }

    public func port(_ port: UInt16) async throws -> any RuntimeChannels {
        try await connect(PortForwardSession.subprotocol) { channels in
            var headers: [String: String] = ["port": String(port), "requestid": "0"]
            headers["streamtype"] = "error"
            try await channels.open(headers, sends: ChannelID.status, receives: ChannelID.status)
            headers["streamtype"] = "data"
            try await channels.open(headers, sends: ChannelID.input, receives: ChannelID.output)
        }
    }

    private func connect(
        _ subprotocol: String, open: @escaping @Sendable (SPDYChannels) async throws -> Void
    ) async throws -> SPDYChannels {
        guard let backend else {
            throw HTTPError(.connect, "the runtime's streaming URL has no port")
        }
        let request = HTTPClientRequest(
            method: "POST", target: target,
            headers: ["upgrade": "SPDY/3.1", Handshake.spdyField: subprotocol])
        let response: BackendResponse = try await client.open(request, to: backend, tls: tls)
        do {
            guard response.status == 101 else {
                let reason: ByteBuffer? = try await withTimeout(milliseconds: 5_000) {
                    try await response.body.read(upTo: 1_024)
                }
                let text: String = reason.map { String(buffer: $0) } ?? ""
                throw HTTPError(
                    .refused,
                    "the stream was refused: \(response.status) \(text.prefix { !$0.isNewline })")
            }
            let channels = SPDYChannels(response.body, isServer: false)
            try await withTimeout(milliseconds: 30_000) { try await open(channels) }
            return channels
        } catch {
            response.body.close()
            throw error
        }
    }
}
