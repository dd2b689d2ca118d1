import Basics
import HTTP
import NIOCore
import Objects
import Streams

/// This server speaks WebSocket or SPDY with the client, and always SPDY with the kubelet.
extension KubeletClient {
    /// `path` is `exec` or `attach`, and then the namespace, pod and container.
    func serveCommand(
        _ path: String, _ query: QueryParameters, _ head: HTTPRequestHead,
        _ writer: HTTPResponseWriter
    ) async throws {
        let streams = CommandStreams(
            stdin: query.flag("stdin"), stdout: query.flag("stdout"), stderr: query.flag("stderr"),
            tty: query.flag("tty"))
        let flags: KeyValuePairs<String, Bool> = [
            "input": streams.stdin, "output": streams.stdout, "error": streams.stderr,
            "tty": streams.tty,
        ]
        let options: [String] =
            flags.filter(\.value).map { $0.key + "=1" }
            + query.allIncludingEmpty("command").map { "command=" + PercentCoding.encode($0) }
        let session = try CommandSession(head.headers, streams: streams)
        let process: any RuntimeChannels =
            try await stream("/\(path)?" + options.joined(separator: "&")).command(streams)
        defer { process.close() }
        let client: ByteStream = try await Self.accept(.command, session.handshake, head, writer)
        defer { client.close() }
        await session.run(on: client) { process }
    }

    func servePorts(
        of pod: Object, _ ports: [UInt16], _ head: HTTPRequestHead, _ writer: HTTPResponseWriter
    ) async throws {
        let url: StreamingURL = stream("/portForward/\(pod.namespace)/\(pod.name)")
        let session = try PortForwardSession(head.headers, ports: ports) { try await url.port($0) }
        let client: ByteStream = try await Self.accept(
            .portForward(ports: ports.count), session.handshake, head, writer)
        defer { client.close() }
        await session.run(on: client)
    }

    private static func accept(
        _ kind: SessionKind, _ handshake: Handshake, _ head: HTTPRequestHead,
        _ writer: HTTPResponseWriter
    ) async throws -> ByteStream {
        var headers: HTTPHeaders = handshake.headers
        headers["upgrade"] = head.headers["upgrade"]
        return try await .upgrade(writer, headers: headers, session: kind)
    }
}

/// A node's answer to a GET, whose body is still arriving.
struct NodeResponse: Sendable {
    let status: Int
    let headers: HTTPHeaders
    /// Nil at the end.
    let next: @Sendable () async throws -> Bytes?
    let cancel: @Sendable () -> Void
}

extension NodeRoute {
    /// Asks for one of the kubelet's paths, which agents serve too. The caller cancels the answer.
    func get(_ target: String) async throws -> NodeResponse {
        switch self {
        case .tunnel(let tunnel):
            let response = try await tunnel.streaming(HTTPClientRequest(target: target))
            return NodeResponse(
                status: response.status, headers: response.headers,
                next: { try await response.next() }, cancel: { response.cancel() })
        case .kubelet(let kubelet):
            let response: BackendResponse = try await kubelet.get(target)
            return NodeResponse(
                status: response.status, headers: response.headers,
                next: { try await response.body.read().map { Bytes($0.readableBytesView) } },
                cancel: { response.body.close() })
        }
    }
}
