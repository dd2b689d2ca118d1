import Basics
import Host
import HostFiles
import HostState
import KernelState
import Kinds
import Logging
import ObjectCache
import Objects
import Reconciling
import ServiceProxy
import Views

/// Makes the nodes of a local cluster answer on port 10250.
struct LocalKubeletPorts: Sendable {
    /// By node, the port that its agent listens on.
    private let ports: Locked<[String: Int64]> = Locked([:])
    private let wakeup: Wakeup = Wakeup()
    private let process: NetworkProcess
    private let rules: KubeletPortRules

    /// Nil on a joined host, whose agent has the port itself, and where no rule can be written.
    init?(_ process: NetworkProcess, _ settings: NetworkSettings) {
        guard process.joined == nil, NetworkSettings.hasHostAddress, HostPorts.isSupported else {
            return nil
        }
        self.process = process
        rules = KubeletPortRules(table: settings.tableName, host: settings.topology(process.layout))
    }

    /// Keeps the rules until the task is cancelled, and then removes them.
    func run(_ cache: ObjectCache) async {
        let table = NftTable(rules.table, kernel: process.kernel)
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await followNodes(cache) }
            await process.kernel.keep("the nodes' port 10250", watching: [.rules], wakeup: wakeup) {
                pass in
                let wanted: [String: Int64] = ports.withLock { $0 }
                guard !wanted.isEmpty else {
                    process.kubeletRedirects.set([:])
                    return try await table.remove()
                }
                let listening: [HostPort] = try await onThread { HostPort.listening() }
                process.kubeletRedirects.set(rules.redirects(ports: wanted, listening: listening))
                try await table.hold(
                    rules.script(ports: wanted, listening: listening), isPoll: pass.isPoll)
            }
        }
        do { try await table.remove() } catch { process.log.warning("\(error)") }
    }

    private func followNodes(_ cache: ObjectCache) async {
        await ViewFollower(cache: cache, kinds: [.node]).run { _, changes in
            var new: [String: Int64] = ports.withLock { $0 }
            for change in changes {
                if let old: Object = change.old { new[old.name] = nil }
                guard let node: Object = change.new else { continue }
                let port: Int64 = CoreV1.Node(node).status.daemonEndpoints.kubeletEndpoint.Port
                if port != 0 { new[node.name] = port }
            }
            if ports.withLock({ exchange(&$0, with: new) }) != new { wakeup.signal() }
        }
    }
}
