import Basics
import Kinds
import Objects
public import Reconciling
import Views

/// Keeps the routes to other hosts' pods in step with the Nodes. They outlive the process.
public final class Overlay: Sendable {
    private let plan: OverlayPlan
    private let mtu: Int64
    private let ip: NetworkTool
    private let bridge: NetworkTool
    /// By node name. Nil until the Nodes have been listed.
    private let peers: Locked<[String: OverlayPlan.Peer]?> = Locked(nil)
    private let wakeups = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    public init(_ plan: OverlayPlan, mtu: Int64) throws(ProxyError) {
        self.plan = plan
        self.mtu = mtu
        ip = try NetworkTool("ip", package: "iproute2")
        bridge = try NetworkTool("bridge", package: "iproute2")
    }

    public func observe(_ changes: [Change]) {
        let hasChanged: Bool = peers.withLock { peers in
            var hasChanged: Bool = peers == nil
            if hasChanged { peers = [:] }
            for change in changes where change.kind == .node {
                let peer: OverlayPlan.Peer? = change.new.flatMap { plan.peer(CoreV1.Node($0)) }
                if peers?[change.latest.name] != peer { hasChanged = true }
                peers?[change.latest.name] = peer
            }
            return hasChanged
        }
        if hasChanged { wakeups.continuation.yield() }
    }

    /// Runs until the task is cancelled. `warn` is told each new failure.
    public func run(warn: (String) -> Void) async {
        async let timer: Void = scheduleChecks()
        var applied: Set<OverlayPlan.Peer>?
        var lastFailure: String = ""
        for await _ in wakeups.stream {
            guard let known = peers.withLock({ $0 }) else { continue }
            let wanted: Set<OverlayPlan.Peer> = Set(known.values)
            // The kernel drops routes when their interface goes down.
            let routes: [HostInterface.Route] = clusterRanges.flatMap {
                HostInterface.routes($0.family)
            }
            let present: Set<IPNetwork> = Set(routes.map(\.destination))
            if applied?.allSatisfy({ present.isSuperset(of: $0.ranges) }) == false { applied = nil }
            guard wanted != applied else { continue }
            do throws(ProxyError) {
                if applied == nil || applied == [] { try await createDevice() }
                try await apply(wanted, over: applied ?? [])
                (applied, lastFailure) = (wanted, "")
            } catch {
                let hint: String = plan.device == nil ? " (direct routes need one subnet)" : ""
                let failure: String = "some pods on other hosts are unreachable\(hint): \(error)"
                if failure != lastFailure { warn(failure) }
                (applied, lastFailure) = (nil, failure)
            }
        }
        await timer
    }

    private var clusterRanges: [IPNetwork] {
        [plan.clusterRange, plan.ipv6ClusterRange].compactMap { $0 }
    }

    private func scheduleChecks() async {
        while (try? await Task.sleep(for: .seconds(5))) != nil { wakeups.continuation.yield() }
    }

    private func createDevice() async throws(ProxyError) {
        guard let device = plan.device else { return }
        let (local, mac): (String, String) = (
            "local \(plan.own.address) ", OverlayPlan.mac(plan.own)
        )
        let existing: String = (try? await ip.run(["-details", "link", "show", device])) ?? ""
        var commands: [String] = []
        if !existing.contains(local) || !existing.contains(mac) {
            if !existing.isEmpty { commands.append("link delete \(device)") }
            commands.append(
                "link add \(device) address \(mac) type vxlan id 1 \(local)dstport 8472 nolearning")
        }
        commands.append("address replace \(plan.own.podRange.base)/32 dev \(device)")
        commands.append("link set \(device) mtu \(mtu) up")
        // The source of the host's own and of masqueraded packets, which peers must route back.
        if let source = plan.own.ipv6Range?.address(at: 1) {
            commands.append("address replace \(source.assignment) dev \(device)")
        }
        try await ip.run(["-batch", "-"], input: commands)
    }

    private func apply(
        _ wanted: Set<OverlayPlan.Peer>, over applied: Set<OverlayPlan.Peer>
    ) async throws(ProxyError) {
        let added: [OverlayPlan.Peer] = wanted.subtracting(applied).sorted {
            $0.address < $1.address
        }
        let ranges: Set<IPNetwork> = Set(wanted.flatMap(\.ranges))
        var commands: [String] = added.flatMap(plan.routes)
        var listed: String = ""
        for range in clusterRanges {
            listed += try await ip.run([
                range.family.ipOption, "route", "show", "root", "\(range)", "proto",
                OverlayPlan.routeProtocol,
            ])
        }
        for line in listed.split(separator: "\n") {
            guard let range = IPNetwork(String(line.prefix { $0 != " " })), !ranges.contains(range)
            else { continue }
            commands.append("route delete \(range) proto \(OverlayPlan.routeProtocol)")
        }
        let entries: [String] = added.compactMap(plan.forwarding)
        if !entries.isEmpty { try await bridge.run(["-force", "-batch", "-"], input: entries) }
        try await ip.run(["-force", "-batch", "-"], input: commands)
    }
}
