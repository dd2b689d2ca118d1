/// One of a kind file's `extraMounts`: a path of this machine that a node's pods find at another.
/// A cluster remembers it as `NODE:CONTAINER-PATH:ro|rw:HOST-PATH`.
package struct NodeMount: Codable, Sendable, Equatable, CustomStringConvertible {
    package var node: String
    /// What a pod's hostPath names. It is absolute, and has no colon.
    package let containerPath: String
    package let hostPath: String
    package let isReadOnly: Bool

    package var description: String {
        "\(node):\(containerPath):\(isReadOnly ? "ro" : "rw"):\(hostPath)"
    }

    package init(node: String, containerPath: String, hostPath: String, isReadOnly: Bool) {
        (self.node, self.containerPath) = (node, containerPath)
        (self.hostPath, self.isReadOnly) = (hostPath, isReadOnly)
    }

    init?(_ text: String) {
        let parts: [String] = text.split(
            separator: ":", maxSplits: 3, omittingEmptySubsequences: false
        ).map(String.init)
        guard parts.count == 4, ["ro", "rw"].contains(parts[2]), parts[1].hasPrefix("/"),
            parts[3].hasPrefix("/")
        else { return nil }
        self.init(
            node: parts[0], containerPath: parts[1], hostPath: parts[3],
            isReadOnly: parts[2] == "ro")
    }
}
