import Basics
import Glibc
import Host
import KernelState
import Kinds
import ObjectCache

/// Serves the host ports of the sandboxes on a node's bridge.
package final class HostPortKeeper: Sendable {
    private struct Lane: Sendable {
        let wakeup = Wakeup()
        /// The sandboxes whose ports the last pass has tried to open.
        var attempted: Set<String> = []
    }

    /// Whether Martlet's own containerd needs the CNI plugin `portmap`. It is avoided because it
    /// fails once `nft` has saved and loaded its rules.
    package static let needsPortmap: Bool = !HostPorts.isSupported

    private let network: PodNetwork
    private let usesPortmap: Bool
    private let lanes: Watched<[IPFamily: Lane]> = Watched([:])

    /// Somebody else's runtime keeps `portmap`, because the agent may not see its CNI records.
    package init(_ network: PodNetwork, ownsRuntime: Bool) {
        self.network = network
        usesPortmap = !ownsRuntime || Self.needsPortmap
    }

    /// Returns once a new sandbox's ports are open, or that has failed or taken five seconds.
    package func open(sandbox id: String) async {
        for lane in lanes.value.values { lane.wakeup.signal() }
        guard !usesPortmap else { return }
        await lanes.wait(milliseconds: 5_000) { $0.values.allSatisfy { $0.attempted.contains(id) } }
    }

    /// Call it when all pods have stopped. Those of release 0.5 may have left rules of `portmap`.
    package func removeLeftovers() async throws {
        for case let pods? in [network.range, network.ipv6Range] where !usesPortmap {
            var jumps = PortmapJumps(pods, network: network.bridge, kernel: KernelReconciler())
            try await jumps.remove(except: nil, isPoll: true)
        }
    }

    /// Runs until the task is cancelled.
    func keep(in pods: IPNetwork, _ attachments: Attachments, _ kernel: KernelReconciler) async {
        let table: TableName = network.hostPortTable(pods.family)
        var ports = HostPorts(
            table: table, pods: pods, bridge: network.bridge, usesPortmap: usesPortmap,
            kernel: kernel)
        var jumps = PortmapJumps(pods, network: network.bridge, kernel: kernel)
        let lane = Lane()
        lanes.update { $0[pods.family] = lane }
        let name: String = "the pods' \(pods.family.rawValue) host ports"
        await kernel.keep(name, watching: [.rules, .routing, .ports], wakeup: lane.wakeup) { pass in
            let sandboxes: [Attachments.Sandbox] = try await onThread { try attachments.read() }
            defer { lanes.update { $0[pods.family]?.attempted = Set(sandboxes.map(\.id)) } }
            let live = sandboxes.filter { unsafe !$0.ports.isEmpty && if_nametoindex($0.link) != 0 }
            var failure: (any Error)?
            do { try await ports.serve(live.flatMap(\.ports), pass) } catch { failure = error }
            // Without any record, the runtime may keep them somewhere else.
            if !usesPortmap || !sandboxes.isEmpty {
                let kept: Set<String>? = usesPortmap || failure != nil ? Set(live.map(\.id)) : nil
                try await jumps.remove(except: kept, isPoll: pass.isPoll)
            }
            if let failure { throw failure }
        }
        // The last write may have ended after a stop had removed the bridge and the table.
        if unsafe if_nametoindex(network.bridge) == 0 { try? table.remove() }
    }
}
