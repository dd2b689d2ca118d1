import HostFiles

/// A label of one node, as a cluster remembers it from a kind file: `NODE:KEY=VALUE`.
struct NodeLabel: CustomStringConvertible {
    /// The labels of each node, by its name.
    typealias ByNode = [String: [String: String]]

    var node: String
    let key: String
    let value: String

    var description: String { "\(node):\(key)=\(value)" }

    init?(_ text: String) {
        node = String(text.prefix { $0 != ":" })
        key = String(text.dropFirst(node.count + 1).prefix { $0 != "=" })
        value = String(text.dropFirst(node.count + key.count + 2))
        guard text == description else { return nil }
    }

    static func byNode(_ texts: [String]) throws(FlagError) -> ByNode {
        var labels: ByNode = [:]
        for text in texts {
            guard let label = NodeLabel(text) else {
                throw FlagError("--kind-label is NODE:KEY=VALUE, not \(text)")
            }
            labels[label.node, default: [:]][label.key] = label.value
        }
        return labels
    }

    /// The labels that the last start has set. An entry that cannot be read has set none.
    static func remembered(in last: RememberedFlags) -> ByNode {
        (try? byNode(last.flags.values(of: "kind-label").filter { NodeLabel($0) != nil })) ?? [:]
    }
}
