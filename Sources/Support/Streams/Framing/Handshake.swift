import Crypto
import Documents
public import HTTP

/// The outcome of a client's request to upgrade to WebSocket or SPDY.
public struct Handshake: Sendable {
    /// HTTP/2 forbids the `Upgrade` header, so it has this name in a tunnel.
    public static let upgradeField: String = "x-upgrade"
    static let spdyField: String = "x-stream-protocol-version"
    static let webSocketField: String = "sec-websocket-protocol"

    public let isWebSocket: Bool
    /// Empty if a WebSocket client named none.
    public let subprotocol: String
    /// For the 101 response, without `Upgrade`.
    public private(set) var headers: HTTPHeaders = [:]

    /// Picks the first of the client's subprotocols that is supported.
    public init(_ offer: HTTPHeaders, webSocket: [String], spdy: [String]) throws(StreamRefusal) {
        let wanted: String = (offer["upgrade"] ?? offer[Self.upgradeField] ?? "").lowercased()
        guard wanted == "websocket" || wanted == "spdy/3.1" else {
            throw StreamRefusal(400, "Upgrade request required")
        }
        isWebSocket = wanted == "websocket"
        let field: String = isWebSocket ? Self.webSocketField : Self.spdyField
        let supported: [String] = isWebSocket ? webSocket : spdy
        let offered: [String] = offer.withoutCredentials.tokens(field)
        let chosen: String? = offered.first { supported.contains($0) }
        guard chosen != nil || (isWebSocket && offered.isEmpty) else {
            throw StreamRefusal(
                400, "unable to upgrade: the client offers \(offered), supported are \(supported)")
        }
        subprotocol = chosen ?? ""
        headers[field] = chosen
        guard isWebSocket else { return }
        guard let key = offer["sec-websocket-key"], offer["sec-websocket-version"] == "13" else {
            throw StreamRefusal(400, "unable to upgrade: WebSocket needs a key and version 13")
        }
        let proof: [UInt8] = Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8)
        headers["sec-websocket-accept"] = Base64.encode(Array(Insecure.SHA1.hash(data: proof)))
    }

    /// The part of a request's or response's headers that passes through a tunnel.
    public static func tunnelled(_ headers: HTTPHeaders) -> HTTPHeaders {
        var result: HTTPHeaders = [:]
        for field in headers.withoutCredentials
        where field.name.hasPrefix("sec-websocket-") || field.name == spdyField {
            result.add(field.name, field.value)
        }
        result[upgradeField] = headers["upgrade"]
        return result
    }
}

extension HTTPHeaders {
    /// Without what authenticates the client to the API server.
    public var withoutCredentials: HTTPHeaders {
        var result: HTTPHeaders = [:]
        for field in self
        where field.name != "authorization" && !field.name.hasPrefix("impersonate-") {
            result.add(field.name, field.value)
        }
        let names: [String] = tokens(Handshake.webSocketField).filter {
            !$0.hasPrefix("base64url.bearer.authorization.k8s.io.")
        }
        result[Handshake.webSocketField] = names.isEmpty ? nil : names.joined(separator: ", ")
        return result
    }

    /// Without the fields that describe one connection, which a proxy must not pass on.
    public var endToEnd: HTTPHeaders {
        var result: HTTPHeaders = self
        let standard: [String] = [
            "connection", "keep-alive", "proxy-connection", "proxy-authenticate",
            "proxy-authorization", "te", "trailer", "transfer-encoding", "upgrade", "expect",
            "host",
        ]
        for name in standard + tokens("connection") { result.remove(name.lowercased()) }
        return result
    }

    func tokens(_ name: String) -> [String] {
        all(name).joined(separator: ",").split { $0 == "," || $0 == " " }.map(String.init)
    }
}
