package import Views

/// The release of Martlet that a host reports, and whether it may run beside this one.
package struct HostRelease: Sendable, CustomStringConvertible {
    /// Where an agent writes its release on its Node.
    package static let annotation: String = "martlet.io/release"
    /// The major and minor number of the oldest release that runs beside this one.
    private static let oldest: [Int] = [0, 7]

    /// Such as `0.8.0`. It is empty for a release that reports none.
    private let text: String

    package init(_ text: String) { self.text = String(text.prefix(32)) }

    /// Nil for a node that no agent of Martlet's runs, or whose agent has not reported yet.
    package init?(of node: CoreV1.Node) {
        let info: CoreV1.NodeSystemInfo = node.status.nodeInfo
        guard info.kubeletVersion.hasSuffix("+martlet"),
            !info.containerRuntimeVersion.hasPrefix("simulated:")
        else { return nil }
        self.init(node.metadata.annotations[Self.annotation] ?? "")
    }

    package var description: String { text.isEmpty ? "0.4 or earlier" : text }

    /// Why a host of this release is refused; nil if it is new enough.
    package func refusal(ofHost name: String) -> String? {
        let numbers: [Int] = text.split(separator: ".").prefix(2).map { Int($0) ?? 0 }
        guard numbers.lexicographicallyPrecedes(Self.oldest) else { return nil }
        let needed: String = Self.oldest.map(String.init).joined(separator: ".")
        return "\(name) runs release \(self), which is too old for this cluster:"
            + " upgrade it to \(needed) or later"
    }
}
