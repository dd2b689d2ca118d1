/// Compiled Services on their way to the kernel. Namespaces take turns, so that a backlog in one
/// does not hold up another.
package struct ServiceQueue: Sendable {
    package struct Entry: Sendable {
        package var namespace: String
        package var cost: Int
        package var service: CompiledService

        package init(namespace: String, cost: Int, service: CompiledService) {
            self.namespace = namespace
            self.cost = cost
            self.service = service
        }
    }

    private static let turnCost: Int = 20_000

    private var entries: [String: Entry] = [:]

    package init() {}

    package var isEmpty: Bool { entries.isEmpty }

    /// Replaces what is queued for the same Services.
    package mutating func add(_ new: [String: Entry]) { entries.merge(new) { _, new in new } }

    /// Takes some Services of each namespace, the cheapest first, or with `all` every one.
    package mutating func take(all: Bool) -> [String: CompiledService] {
        var spent: [String: Int] = [:]
        var taken: [String: CompiledService] = [:]
        for (key, entry) in entries.sorted(by: { $0.value.cost < $1.value.cost })
        where all || spent[entry.namespace, default: 0] < Self.turnCost {
            spent[entry.namespace, default: 0] += entry.cost
            taken[key] = entry.service
            entries[key] = nil
        }
        return taken
    }
}
