import AddressRecords
import Basics
import ClusterDNS
import Credentials
import Kinds
import Objects
import Reconciling
import Store
import Views

/// Follows the ConfigMaps with the user's own DNS names, and gives them to the DNS server.
final class CustomDNS: Sendable {
    private struct State {
        /// One for each ConfigMap.
        var names: [CustomNames] = CoreDNSConfigMaps.keys.map { _ in CustomNames([:]) }
        var warnings: [Int: EventRecord] = [:]
        var server: DNSPlugin?
    }

    private let state: Locked<State> = Locked(State())

    /// An event for each ConfigMap with rules that have no effect.
    var warnings: [EventRecord] { state.withLock { Array($0.warnings.values) } }

    /// The server may start before the ConfigMaps are read, or after.
    func attach(_ server: DNSPlugin) {
        state.withLock { state in
            state.server = server
            server.replace(custom: state.names)
        }
    }

    /// Runs until the task is cancelled. The names stay as they are while nothing can be read.
    func run(_ store: any Store) async {
        await withDiscardingTaskGroup { tasks in
            for (index, key) in CoreDNSConfigMaps.keys.enumerated() {
                tasks.addTask {
                    while !Task.isCancelled {
                        do {
                            let found = try await store.range(RangeRequest(.key(key)))
                            let stored: KeyValue? = found.keyValues.first
                            self.take(try stored.map { try Object.decode($0) }, at: index)
                            try await store.waitForChange(in: .key(key), after: found.revision)
                        } catch {
                            try? await Task.sleep(for: .seconds(2))
                        }
                    }
                }
            }
        }
    }

    private func take(_ configMap: Object?, at index: Int) {
        let names = CustomNames(configMap.map { CoreV1.ConfigMap($0).data } ?? [:])
        let warning: EventRecord? = configMap.flatMap {
            guard !names.problems.isEmpty else { return nil }
            let text: String = names.problems.prefix(5).joined(separator: "; ")
            return EventRecord(.warning, "DNSRuleIgnored", text, about: $0)
        }
        state.withLock { state in
            (state.names[index], state.warnings[index]) = (names, warning)
            state.server?.replace(custom: state.names)
        }
    }
}
