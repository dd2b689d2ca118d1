/// What is wrong with a peer's bytes; the connection is closed.
public struct PeerProtocolError: Error, CustomStringConvertible {
    public var description: String

    public init(_ description: String) {
        self.description = description
    }
}
