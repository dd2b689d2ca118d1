/// The commands with which Martlet starts its own processes. No help shows them.
///
/// A process gets its settings from its parent, so these skip the parser, whose reflection over all
/// flags would be much of its start. The data directory is on the line for those who read `ps`.
package enum HiddenVerb: Equatable, Sendable {
    /// A local cluster's supervisor in the background, or inside the cluster's namespaces.
    case supervisor
    case server(replica: Int)
    case agent(node: String)
    case network
    case simulatedNodes

    /// The command line, without the program.
    package func arguments(dataDir: String) -> [String] {
        let (word, identity): (String, [String]) =
            switch self {
            case .supervisor: ("supervisor", [])
            case .server(let replica): ("server", ["--replica", String(replica)])
            case .agent(let node): ("agent", ["--node", node])
            case .network: ("network", [])
            case .simulatedNodes: ("simulated-nodes", [])
            }
        return [word + "-process", "--data-dir", dataDir] + identity
    }

    /// Nil for any other command line.
    package init?(_ arguments: [String]) {
        var words: [String] = arguments
        // Until its restart, a supervisor of 0.7 starts the upgraded program with these words.
        if words.count > 1, words.last == "--needs-release-0.6" {
            words = [words[0] + "-process"] + words.dropFirst().dropLast()
        }
        guard words.count >= 3, let last: String = words.last else { return nil }
        let candidates: [HiddenVerb] = [
            .supervisor, .network, .simulatedNodes, .agent(node: last),
            .server(replica: Int(last) ?? 0),
        ]
        guard let found = candidates.first(where: { $0.arguments(dataDir: words[2]) == words })
        else { return nil }
        self = found
    }
}
