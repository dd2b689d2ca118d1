import Basics
import HTTP
import Kinds
import Objects
import Streams
import Views

extension RequestInfo {
    /// Set for exec, attach, portforward, and proxy with any path.
    var connection: Subresource? {
        let part: Subresource? =
            subresource.hasPrefix("proxy/") ? .proxy : Subresource(rawValue: subresource)
        return part?.isConnection == true ? part : nil
    }
}

extension ResourceService {
    /// Connects the client to a pod or node. Returns when the connection has ended.
    func connect(_ part: Subresource, _ context: RequestContext, _ writer: HTTPResponseWriter)
        async throws(APIError)
    {
        guard context.kind.hasSubresource(part),
            context.kind.isNamespaced != context.info.namespace.isEmpty
        else { throw .unknownPath }
        try await admitConnection(context, part)
        do {
            if part == .proxy { return try await proxy(context, writer) }
            try await upgrade(part, context, writer)
        } catch {
            if writer.hasStarted { return writer.abort() }
            throw APIError(streamFailure: error)
        }
    }

    /// The agent speaks WebSocket or SPDY with the client. This server copies its frames.
    private func upgrade(
        _ part: Subresource, _ context: RequestContext, _ writer: HTTPResponseWriter
    )
        async throws
    {
        let (info, head) = (context.info, context.request.head)
        guard head.method == "GET" || head.method == "POST" else {
            throw APIError.methodNotAllowed()
        }
        let pod: Object = try await readExisting(.pod, namespace: info.namespace, name: info.name)
            .object()
        var path: String = "\(part.rawValue)/\(pod.namespace)/\(pod.name)"
        var ports: [UInt16] = []
        let options: String
        if part == .portForward {
            ports = try Self.ports(context.query)
            options = ports.map { "port=\($0)" }.joined(separator: "&")
        } else {
            path += "/" + (try logContainer(pod, context.query["container"]))
            options = try Self.commandOptions(context.query, isExec: part == .exec)
        }
        let route: NodeRoute = try await tunnels.route(to: CoreV1.Pod(pod), cache)
        guard !head.isHTTP2, let name = head.headers["upgrade"] else {
            throw APIError.badRequest("Upgrade request required")
        }
        let tunnel: HTTPClientConnection
        switch route {
        case .tunnel(let found): tunnel = found
        case .kubelet(let kubelet) where part == .portForward:
            return try await kubelet.servePorts(of: pod, ports, head, writer)
        case .kubelet(let kubelet):
            return try await kubelet.serveCommand(path, context.query, head, writer)
        }
        let (agent, agreed) = try await tunnel.openStream(
            path + "?" + options, headers: Handshake.tunnelled(head.headers))
        defer { agent.close() }
        var headers: HTTPHeaders = Handshake.tunnelled(agreed)
        headers["upgrade"] = name
        let kind: SessionKind = part == .portForward ? .portForward(ports: ports.count) : .command
        try await ByteStream.upgrade(writer, headers: headers, session: kind)
            .splice(to: agent, isWebSocket: name.lowercased() == "websocket")
    }

    private static func commandOptions(_ query: QueryParameters, isExec: Bool) throws(APIError)
        -> String
    {
        let streams: [String] = ["stdin", "stdout", "stderr", "tty"].filter(query.flag)
        guard streams.contains(where: { $0 != "tty" }) else {
            throw .badRequest("you must specify at least 1 of stdin, stdout, stderr")
        }
        let command: [String] = query.allIncludingEmpty("command")
        if isExec, command.isEmpty { throw .badRequest("you must specify a command") }
        let arguments: [String] = command.map { "command=" + PercentCoding.encode($0) }
        let text: String = (streams.map { "stream=" + $0 } + arguments).joined(separator: "&")
        guard text.utf8.count <= 60_000 else {
            throw .badRequest("the command is longer than 60000 bytes when URL-encoded")
        }
        return text
    }

    private static func ports(_ query: QueryParameters) throws(APIError) -> [UInt16] {
        let ports: [Substring] = query.all("ports").flatMap { $0.split(separator: ",") }
        var numbers: [UInt16] = []
        for text in ports {
            guard let port = UInt16(text), port > 0 else {
                throw .badRequest("port \"\(text)\" must be between 1 and 65535")
            }
            numbers.append(port)
        }
        return numbers
    }
}

extension APIError {
    init(streamFailure error: any Error) {
        switch (error as? StreamRefusal)?.status {
        case 400?: self = .badRequest("\(error)")
        case 404?: self = APIError(code: 404, reason: "NotFound", message: "\(error)")
        default:
            self =
                error as? APIError ?? .serviceUnavailable("error trying to reach service: \(error)")
        }
    }
}
