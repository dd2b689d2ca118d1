import Basics
import Host
import HostState
import Kinds
public import NetworkBudget
public import ObjectCache
import Objects
public import Reconciling

/// Keeps the kernel's rules in step with NetworkPolicies, and tells the agents which pods have
/// their rules. An agent starts no container before that.
public final class PolicyEnforcer: Sendable {
    /// The objects that the rules depend on.
    private struct Inputs {
        var view: ClusterView = ClusterView(kinds: PolicyCompiler.kinds + [.node])
        var subscriptions: [CacheSubscription] = []
        var missing: Set<ResourceKind> = []

        mutating func subscribe(to kinds: [ResourceKind], _ cache: ObjectCache, _ wakeup: Wakeup) {
            subscriptions.append(CacheSubscription(cache, kinds: kinds, wakeup: wakeup))
            missing.formUnion(kinds)
        }

        mutating func take() -> [Change] {
            var changes: [Change] = []
            for update in subscriptions.flatMap({ $0.take() }) {
                if case .snapshot(let listed, _) = update { missing.subtract(listed.keys) }
                changes += view.apply(update)
            }
            return changes
        }
    }

    /// The rules of one IP family.
    private struct Lane {
        var compiler: PolicyCompiler
        var table: PolicyTable
    }

    private static let checkMilliseconds: UInt64 = 5_000

    private let scripts: [PolicyScript]
    private let directories: [String: String]
    private let usesNodeAddresses: Bool
    private let warn: @Sendable (String) -> Void
    private let refused: Locked<[EventRecord]> = Locked([])
    private let lapsed: Locked<[EventRecord]> = Locked([])

    /// `hosts` has the topology of each family, and `directories` each node's directory by name.
    /// `usesNodeAddresses` tells that hosts reach each other's pods without a tunnel of Martlet's.
    public init(
        table: String, hosts: [HostTopology], directories: [String: String],
        usesNodeAddresses: Bool = false, warn: @escaping @Sendable (String) -> Void
    ) {
        scripts = hosts.map { PolicyScript(table: table + "-policy", host: $0) }
        self.directories = directories
        self.usesNodeAddresses = usesNodeAddresses
        self.warn = warn
    }

    /// An event for each policy that is over a limit, or that this host cannot enforce.
    public var warnings: [EventRecord] { refused.withLock { $0 } + lapsed.withLock { $0 } }

    /// Whether a pod of this host still holds an address, and so needs its rules.
    public var hasPods: Bool {
        directories.values.contains { PodRecord.read(in: $0)?.isEmpty == false }
    }

    /// Runs until the task is cancelled, and leaves the rules in place. `apiServers` gives the
    /// endpoints for which the host's relay stands.
    public func run(cache: ObjectCache, memory: SharedBudget, apiServers: () -> [AddressPort]) async
    {
        let wakeup = Wakeup()
        var agents = AgentFiles(directories, wakeup: wakeup)
        var inputs = Inputs()
        inputs.subscribe(to: [.networkPolicy], cache, wakeup)
        var lanes: [Lane] = scripts.map { script in
            let host: HostTopology = script.host
            let compiler = PolicyCompiler(
                nodes: host.nodes.map(\.name), apiRelay: host.apiRelay, family: host.family,
                usesNodeAddresses: usesNodeAddresses)
            return Lane(compiler: compiler, table: PolicyTable(script))
        }
        for index in lanes.indices { lanes[index].compiler.charge(to: memory) }
        var nextCheck: MonotonicTime = .now()
        var failure: ProxyError?
        while !Task.isCancelled {
            if agents.read() {
                for index in lanes.indices { lanes[index].compiler.apply(records: agents.records) }
            }
            // A policy that was stored before a pod must not arrive after it. Without a server,
            // the last known policies are all there is.
            if agents.hasUnanswered { try? await cache.synchronize([.networkPolicy], .current) }
            let changes: [Change] = inputs.take()
            for index in lanes.indices {
                lanes[index].compiler.apply(changes)
                lanes[index].compiler.apply(apiServers: apiServers())
            }
            // A cluster without policies does not pay for sending every pod to every host.
            if lanes.contains(where: \.compiler.hasPolicies), inputs.subscriptions.count == 1 {
                inputs.subscribe(to: [.namespace, .pod, .node], cache, wakeup)
                continue
            }
            let isDue: Bool = nextCheck <= .now()
            if isDue { nextCheck = .now().advanced(milliseconds: Self.checkMilliseconds) }
            if inputs.missing.isEmpty, !Task.isCancelled {
                let error: ProxyError? = await write(&lanes, verifying: isDue)
                if let error, failure == nil {
                    warn("cannot update the NetworkPolicy rules: \(error)")
                }
                failure = error
                await answer(&agents, lanes, failure)
            }
            await wakeup.wait(until: min(nextCheck, agents.nextPoll ?? nextCheck))
        }
    }

    /// Removes the tables, whatever they hold.
    public func remove() async throws(ProxyError) {
        for script in scripts {
            var table = PolicyTable(script)
            try await table.write(nil, verifying: false)
        }
    }

    /// Returns the first failure. One family's failure does not leave the other's rules behind.
    private func write(_ lanes: inout [Lane], verifying: Bool) async -> ProxyError? {
        var failure: ProxyError?
        var hasCompiled: Bool = false
        for index in lanes.indices {
            if !lanes[index].compiler.compile().isEmpty { hasCompiled = true }
            let content: PolicyScript.Content? =
                lanes[index].compiler.hasPolicies
                ? PolicyScript.Content(lanes[index].compiler) : nil
            do { try await lanes[index].table.write(content, verifying: verifying) } catch {
                failure = failure ?? error
            }
        }
        if hasCompiled {
            refused.withLock { [all = lanes.flatMap(\.compiler.refusals)] in $0 = all }
        }
        return failure
    }

    private func answer(_ agents: inout AgentFiles, _ lanes: [Lane], _ failure: ProxyError?) async {
        let isBridged: Bool = scripts.contains {
            !$0.host.filtersBridges && !$0.host.hasForeignPodInterfaces
        }
        let problem: String? =
            failure?.description ?? (isBridged ? "the kernel module br_netfilter is missing" : nil)
        let lapses: [EventRecord]? = problem.map { cause in
            let nodes: String = directories.keys.sorted().joined(separator: ", ")
            return lanes.flatMap { $0.compiler.lapses(on: nodes, cause) }
        }
        lapsed.withLock { $0 = lapses ?? [] }
        // Outdated rules may take a new pod for the previous owner of its address.
        var holdsAll: Bool = false
        for lane in lanes where failure != nil && !holdsAll {
            holdsAll = await lane.table.hasRules()
        }
        if lanes.contains(where: \.compiler.hasPolicies) {
            for address in agents.released { await PolicyTable.forgetConnections(of: address) }
        }
        agents.answer(warn: warn) { record in
            let isIsolated: Bool = lanes.contains { lane in
                record.addresses.contains { lane.compiler.isolates($0) }
            }
            return holdsAll || isIsolated ? problem : nil
        }
    }
}
