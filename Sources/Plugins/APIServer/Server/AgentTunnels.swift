import Basics
public import HTTP
import Objects

/// The connections that node agents dialled in, by node name: the way back for byte streams.
public final class AgentTunnels: Sendable {
    private let connections = Locked<[String: HTTPClientConnection]>([:])

    /// For the nodes that run a kubelet instead.
    let kubeletCredentials: KubeletCredentials?

    public init(kubeletCredentials: KubeletCredentials? = nil) {
        self.kubeletCredentials = kubeletCredentials
    }

    /// Takes a new tunnel; an identity that is no node's is refused. Give this to
    /// `HTTPServer.start(onTunnel:)`.
    public func accept(_ peer: PeerIdentity, _ connection: HTTPClientConnection) {
        guard let node = Identity(peer).nodeName else { return connection.close() }
        let previous = connections.withLock { connections in
            let previous = connections[node]
            connections[node] = connection
            return previous
        }
        // A newer agent of the same node takes over.
        previous?.close()
        connection.onClose { [weak self, weak connection] in
            self?.remove(node, connection)
        }
    }

    private func remove(_ node: String, _ connection: HTTPClientConnection?) {
        connections.withLock { connections in
            if connections[node] === connection { connections[node] = nil }
        }
    }

    /// The open connection to a node's agent, nil when there is none.
    public func connection(to node: String) -> HTTPClientConnection? {
        connections.withLock { $0[node] }.flatMap { $0.isOpen ? $0 : nil }
    }

    /// Waits briefly for an agent that is reconnecting, as all do after this server has started.
    func require(node: String) async throws(APIError) -> HTTPClientConnection {
        for _ in 0..<30 {
            if let tunnel = connection(to: node) { return tunnel }
            try? await Task.sleep(for: .milliseconds(50))
        }
        throw .serviceUnavailable(
            "the agent of node \"\(node)\" is not connected to this API server")
    }

    public var nodeNames: [String] { connections.withLock { $0.keys.sorted() } }
}
