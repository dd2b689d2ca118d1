public import Basics

/// How a server puts an idle tunnel aside and gets it back. See docs/internals/streams.md.
public enum TunnelParking {
    /// The server posts its name to this path of the tunnel. With the answer 200, the agent
    /// promises to dial again when it is asked, and the server may close the tunnel.
    public static let path: String = "/martlet/tunnel/park"
    public static let prefix: Bytes = Bytes("/martlet/tunnels/".utf8)
    /// An agent dials again after at most this long, even if it is not asked.
    public static let millisecondsMax: UInt64 = 3_600_000

    /// A server asks for the node's tunnel by writing its name to this key.
    public static func key(of node: String) -> Bytes { prefix + node.utf8 }
}
