package import Store

extension Member {
    /// Where a joined server's replica serves clients. Only its peer address follows a move.
    package var joinedClientURL: String {
        let parts: [Substring] = peerURLs.first?.split(separator: ":") ?? []
        guard parts.count == 3, let port = UInt16(parts[2]) else { return clientURLs.first ?? "" }
        return "\(parts[0]):\(parts[1]):\(Int(port) - 1)"
    }
}
