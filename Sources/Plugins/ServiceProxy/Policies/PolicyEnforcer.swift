import Basics
import Host
import HostState
import Kinds
public import ObjectCache
import Objects
public import Reconciling

/// Keeps the kernel's rules in step with NetworkPolicies, and tells the agents which pods have
/// their rules. An agent starts no container before that.
public final class PolicyEnforcer: Sendable {
    /// The objects that the rules depend on.
    private struct Inputs {
        var view: ClusterView = ClusterView(kinds: PolicyCompiler.kinds)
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

    private static let checkMilliseconds: UInt64 = 5_000

    private let script: PolicyScript
    private let directories: [String: String]
    private let warn: @Sendable (String) -> Void
    private let refused: Locked<[EventRecord]> = Locked([])

    /// `directories` holds each node's directory by its name.
    public init(
        table: String, host: HostTopology, directories: [String: String],
        warn: @escaping @Sendable (String) -> Void
    ) {
        script = PolicyScript(table: table + "-policy", host: host)
        self.directories = directories
        self.warn = warn
    }

    /// An event for each policy that is over a limit.
    public var warnings: [EventRecord] { refused.withLock { $0 } }

    /// Whether a pod of this host still holds an address, and so needs its rules.
    public var hasPods: Bool {
        directories.values.contains { PodRecord.read(in: $0)?.isEmpty == false }
    }

    /// Runs until the task is cancelled, and leaves the rules in place.
    public func run(cache: ObjectCache) async {
        let wakeup = Wakeup()
        var agents = AgentFiles(directories, wakeup: wakeup)
        var inputs = Inputs()
        inputs.subscribe(to: [.networkPolicy], cache, wakeup)
        var compiler = PolicyCompiler(
            nodes: script.host.nodes.map(\.name), apiRelay: script.host.apiRelay)
        var table = PolicyTable(script)
        var nextCheck: MonotonicTime = .now()
        var failure: ProxyError?
        while !Task.isCancelled {
            if agents.read() { compiler.apply(records: agents.records) }
            // A policy that was stored before a pod must not arrive after it. Without a server,
            // the last known policies are all there is.
            if agents.hasUnanswered { try? await cache.synchronize([.networkPolicy], .current) }
            compiler.apply(inputs.take())
            // A cluster without policies does not pay for sending every pod to every host.
            if compiler.hasPolicies, inputs.subscriptions.count == 1 {
                inputs.subscribe(to: [.namespace, .pod], cache, wakeup)
                continue
            }
            let isDue: Bool = nextCheck <= .now()
            if isDue { nextCheck = .now().advanced(milliseconds: Self.checkMilliseconds) }
            if inputs.missing.isEmpty, !Task.isCancelled {
                if !compiler.compile().isEmpty {
                    refused.withLock { [refusals = compiler.refusals] in $0 = refusals }
                }
                do throws(ProxyError) {
                    let content = PolicyScript.Content(compiler)
                    try await table.write(compiler.hasPolicies ? content : nil, verifying: isDue)
                    failure = nil
                } catch {
                    if failure == nil { warn("cannot update the NetworkPolicy rules: \(error)") }
                    failure = error
                }
                await answer(&agents, compiler, table, failure)
            }
            await wakeup.wait(until: min(nextCheck, agents.nextPoll ?? nextCheck))
        }
    }

    /// Removes the table, whatever it holds.
    public func remove() async throws(ProxyError) {
        var table = PolicyTable(script)
        try await table.write(nil, verifying: false)
    }

    private func answer(
        _ agents: inout AgentFiles, _ compiler: PolicyCompiler, _ table: PolicyTable,
        _ failure: ProxyError?
    ) async {
        let isBridged: Bool = !script.host.filtersBridges && !script.host.hasForeignPodInterfaces
        let problem: String? =
            failure?.description ?? (isBridged ? "the kernel module br_netfilter is missing" : nil)
        // Outdated rules may take a new pod for the previous owner of its address.
        var holdsAll: Bool = false
        if failure != nil { holdsAll = await table.hasRules() }
        if compiler.hasPolicies {
            for address in agents.released { await PolicyTable.forgetConnections(of: address) }
        }
        agents.answer(warn: warn) { holdsAll || compiler.isolates($0) ? problem : nil }
    }
}
