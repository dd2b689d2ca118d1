import HTTP
public import NIOCore

/// The single-use URL at which a CRI runtime serves an exec, attach or port-forward by SPDY.
public struct StreamingURL: Sendable {
    private let url: String
    private let client: BackendClient

    public init(_ url: String, group: any EventLoopGroup) {
        self.url = url
        client = BackendClient(group: group)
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
        let rest: Substring = url.drop { $0 != "/" }.dropFirst(2)
        let authority: Substring = rest.prefix { $0 != "/" }
        guard let colon = authority.lastIndex(of: ":"),
            let port = Int(authority[colon...].dropFirst())
        else { throw HTTPError(.connect, "the runtime's streaming URL has no port") }
        let host = String(authority[..<colon]).filter { $0 != "[" && $0 != "]" }
        let request = HTTPClientRequest(
            method: "POST", target: String(rest[authority.endIndex...]),
            headers: ["upgrade": "SPDY/3.1", Handshake.spdyField: subprotocol])
        let response: BackendResponse = try await client.open(
            request, to: .address(host: host, port: port),
            tls: url.hasPrefix("https:") ? .unverified : nil)
        do {
            guard response.status == 101 else {
                throw HTTPError(.refused, "the runtime refused the stream: \(response.status)")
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
