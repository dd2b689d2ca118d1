import Basics
import Documents
package import HostFiles
package import Views

/// The labels and taints that a host last asked for. Only a change of them reaches its Node, so
/// what an administrator has edited since stays.
package struct NodeMarks: Codable, Sendable, Equatable {
    /// Of the Node.
    let uid: String
    private var labels: [String: String]
    private var taints: [NodeTaint]
    /// The taints, as `KEY:EFFECT`, that the Node had before the host asked for them. A host may
    /// neither change nor remove those, or it could attract pods that are kept from it.
    private var foreign: [String] = []

    package init(uid: String, labels: [String: String] = [:], taints: [NodeTaint] = []) {
        (self.uid, self.labels, self.taints) = (uid, labels, taints)
    }

    static func key(_ host: String) -> Bytes { Bytes("/martlet/host-marks/\(host)".utf8) }

    package mutating func setLabels(_ wanted: [String: String], on node: inout CoreV1.Node) {
        for key in Set(labels.keys).union(wanted.keys) where labels[key] != wanted[key] {
            node.metadata.labels[key] = wanted[key]
        }
        labels = wanted
    }

    /// Returns the taints, as `KEY:EFFECT`, that keep an administrator's other value.
    package mutating func setTaints(_ wanted: [NodeTaint], on node: inout CoreV1.Node) -> [String] {
        guard wanted != taints else { return [] }
        let owned: Set<String> = Set(taints.map(\.place)).subtracting(foreign)
        let outdated: Set<String> = Set(taints.filter { !wanted.contains($0) }.map(\.place))
            .intersection(owned)
        var present: [CoreV1.Taint] = node.spec.taints.filter { !outdated.contains($0.place) }
        var kept: [String] = []
        foreign.removeAll { place in !wanted.contains { $0.place == place } }
        for taint in wanted where !taints.contains(taint) {
            foreign.removeAll { $0 == taint.place }
            guard let other = present.first(where: { $0.place == taint.place }) else {
                present.append(CoreV1.Taint(given: taint))
                continue
            }
            foreign.append(taint.place)
            if other.value != taint.value { kept.append(taint.place) }
        }
        (node.spec.taints, taints) = (present, wanted)
        return kept
    }
}

extension NodeTaint {
    /// A Node has at most one taint with a key and an effect.
    fileprivate var place: String { "\(key):\(effect)" }
}

extension CoreV1.Taint {
    fileprivate var place: String { "\(key):\(effect)" }

    init(given: NodeTaint) {
        self.init()
        (key, value, effect) = (given.key, given.value, given.effect)
    }
}
