package import Catalogue
import NodeGate
import Objects

/// What a backup asks of an agent. It travels as the query of the request.
package enum CopyRequest: Sendable, Equatable {
    /// One copy of a namespace, in which all of its nodes take part.
    package struct Round: Sendable, Equatable {
        package let id: String
        package let nodes: [String]

        /// Makes a round with a new random id.
        package init(nodes: [String]) { self.init(id: PauseKeys.newID(), nodes: nodes) }

        fileprivate init(id: String, nodes: [String]) { (self.id, self.nodes) = (id, nodes) }
    }

    /// All volumes of the node but these.
    case all(VolumeMode, skipping: Set<String>)
    /// The node's volumes of one namespace.
    case namespace(Round, volumes: Set<String>)

    /// Names that are no DNS subdomains are left out.
    package var query: String {
        func list(_ key: String, _ names: some Sequence<String>) -> String {
            names.sorted().filter { NameRules.dnsSubdomain($0).isEmpty }.map { "&\(key)=\($0)" }
                .joined()
        }
        return switch self {
        case .all(let mode, let skipping): "copy=\(mode.rawValue)" + list("skip", skipping)
        case .namespace(let round, let volumes):
            "round=\(round.id)" + list("node", round.nodes) + list("volume", volumes)
        }
    }

    /// Nil if the query has anything that this release does not know.
    package init?(query: String) {
        var fields: [String: [String]] = [:]
        for field in query.split(separator: "&") {
            let parts = field.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else { return nil }
            fields[parts[0], default: []].append(parts[1])
        }
        func take(_ key: String) -> [String] { fields.removeValue(forKey: key) ?? [] }
        if let id = take("round").first {
            guard PauseKeys.isID(id) else { return nil }
            self = .namespace(Round(id: id, nodes: take("node")), volumes: Set(take("volume")))
        } else {
            guard let mode = take("copy").first.flatMap(VolumeMode.init), mode != .omitted else {
                return nil
            }
            self = .all(mode, skipping: Set(take("skip")))
        }
        guard fields.isEmpty else { return nil }
    }
}
