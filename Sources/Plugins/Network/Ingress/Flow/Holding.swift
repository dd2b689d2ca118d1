import NetworkBudget

/// Memory that one connection, request or flow keeps.
package struct Holding {
    /// Estimates of what is kept apart from waiting bytes.
    static let socketBytes: Int = 8 << 10
    static let tlsBytes: Int = 48 << 10
    static let http2Bytes: Int = 48 << 10
    static let requestBytes: Int = 4 << 10
    static let flowBytes: Int = 32 << 10

    /// That of its latest route. Clients that have reached none share the empty name.
    let namespace: String
    let bytes: Int
    /// Frees the memory.
    let end: () -> Void

    package init(namespace: String, bytes: Int, end: @escaping () -> Void) {
        self.namespace = namespace
        self.bytes = bytes
        self.end = end
    }

    /// The bytes of each namespace.
    package static func usage(_ holdings: [Holding]) -> [String: Int] {
        holdings.reduce(into: [:]) { $0[$1.namespace, default: 0] += $1.bytes }
    }

    /// For each worker's usage, what it may keep of the namespaces that are over their fair share.
    package static func allowances(_ usages: [[String: Int]], within room: Int) -> [[String: Int]] {
        let totals = Dictionary(usages.joined().map { ($0.key, $0.value) }, uniquingKeysWith: +)
        let share: Int = fairShare(of: room, among: totals.values) ?? .max
        return usages.map { usage in
            var allowance: [String: Int] = [:]
            for (namespace, bytes) in usage {
                guard let total = totals[namespace], total > share else { continue }
                allowance[namespace] = Int(Double(share) * Double(bytes) / Double(total))
            }
            return allowance
        }
    }

    /// Ends the largest holdings of each namespace in `allowance` until the rest fits. Returns how
    /// many each lost.
    package static func shed(_ holdings: [Holding], to allowance: [String: Int]) -> [String: Int] {
        var used: [String: Int] = usage(holdings)
        var ended: [String: Int] = [:]
        for holding in holdings.sorted(by: { $0.bytes > $1.bytes })
        where used[holding.namespace, default: 0] > allowance[holding.namespace, default: .max] {
            used[holding.namespace, default: 0] -= holding.bytes
            ended[holding.namespace, default: 0] += 1
            holding.end()
        }
        return ended
    }
}
