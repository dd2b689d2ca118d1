import Basics
import Host
import Kinds
public import ObjectCache
import Objects
import Reconciling

/// Keeps the kernel's rules in step with NetworkPolicies.
public final class PolicyEnforcer: Sendable {
    private let script: PolicyScript
    private let nft: HostProgram
    private let warn: @Sendable (String) -> Void
    private let wanted: Locked<[String]> = Locked([])

    public init(
        table: String, host: HostTopology, warn: @escaping @Sendable (String) -> Void
    ) throws(ProxyError) {
        script = PolicyScript(table: table + "-policy", host: host)
        nft = try HostProgram("nft", package: "nftables")
        self.warn = warn
    }

    /// Runs until the task is cancelled, and leaves the rules in place.
    public func run(cache: ObjectCache) async {
        await waitForPolicy(cache)
        guard !Task.isCancelled else { return }
        if !script.host.filtersBridges {
            warn("NetworkPolicies do not apply between pods of one node: br_netfilter is missing")
        }
        let (wakeups, wake) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await self.follow(cache, wake) }
            tasks.addTask {
                while (try? await Task.sleep(for: .seconds(5))) != nil { wake.yield() }
            }
            await apply(wakeups)
        }
    }

    public func remove() async throws(ProxyError) {
        try await nft.run(["-f", "-"], input: script.removal)
    }

    /// A cluster without policies does not pay for sending every pod to every host.
    private func waitForPolicy(_ cache: ObjectCache) async {
        let (counts, report) = AsyncStream<Int>.makeStream(bufferingPolicy: .bufferingNewest(1))
        async let _: Void = ViewFollower(cache: cache, kinds: [.networkPolicy]).run { view, _ in
            report.yield(view.count(.networkPolicy))
        }
        for await count in counts {
            if count > 0 { return }
            try? await remove()
        }
    }

    private func follow(_ cache: ObjectCache, _ wake: AsyncStream<Void>.Continuation) async {
        var compiler = PolicyCompiler(nodes: script.host.nodes.map(\.name))
        await ViewFollower(cache: cache, kinds: PolicyCompiler.kinds).run { view, changes in
            guard compiler.update(view, changes) else { return }
            let lines: [String] = script.replacement(compiler)
            guard wanted.withLock({ $0 != lines }) else { return }
            wanted.withLock { $0 = lines }
            wake.yield()
        }
    }

    private func apply(_ wakeups: AsyncStream<Void>) async {
        var applied: [String] = []
        var isFailing: Bool = false
        for await _ in wakeups {
            let lines: [String] = wanted.withLock { $0 }
            if lines == applied, await isIntact() { continue }
            do {
                try await nft.run(["-f", "-"], input: lines)
                applied = lines
                isFailing = false
            } catch {
                if !isFailing { warn("cannot update the NetworkPolicy rules: \(error)") }
                isFailing = true
            }
        }
    }

    private func isIntact() async -> Bool {
        let listing: String? = try? await nft.run(["list", "chain", "ip", script.table, "input"])
        return listing?.split(whereSeparator: \.isWhitespace).contains("jump") == true
    }
}
