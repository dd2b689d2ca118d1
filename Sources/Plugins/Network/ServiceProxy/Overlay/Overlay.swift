import Basics
import KernelRoutes
package import KernelState
import Kinds
import ObjectCache
import Objects
package import PluginParameters
package import Reconciling
import Views

/// Keeps the routes to other hosts' pods in step with the Nodes. They outlive the process.
package final class Overlay: Sendable {
    private let plan: OverlayPlan
    private let mtu: Int64
    private let identity: WireGuardIdentity?
    /// It has no ports, so what is routed there goes nowhere.
    private let hostInterface: String
    private let ip: NetworkTool
    /// By node name. Nil until the Nodes have been listed.
    private let peers: Locked<[String: OverlayPlan.Peer]?> = Locked(nil)
    private let wakeup: Wakeup = Wakeup()
    private let vxlanGuard: VXLANGuard
    /// Whether the kernel has the guard's table. Nil before the first attempt to write it.
    private let isGuarded: Locked<Bool?> = Locked(nil)
    private let guardWakeup: Wakeup = Wakeup()

    package init(
        _ plan: OverlayPlan, mtu: Int64, identity: WireGuardIdentity?, hostInterface: String,
        table: String
    ) throws(KernelError) {
        self.plan = plan
        self.mtu = mtu
        self.hostInterface = hostInterface
        self.identity = identity
        vxlanGuard = VXLANGuard(table: table)
        ip = try NetworkTool("ip", package: "iproute2")
    }

    package func observe(_ changes: [Change]) {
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
        guard hasChanged else { return }
        guardWakeup.signal()
        wakeup.signal()
    }

    /// Runs until the task is cancelled. `servers` names the nodes that may relay between WireGuard
    /// peers.
    package func run(_ kernel: KernelReconciler, servers: () -> Set<String>) async {
        async let guarding: Void = keepGuard(kernel)
        await keepRoutes(kernel, servers: servers)
        await guarding
    }

    /// Until the Nodes are known, the table of the last run stays, as its device does.
    private func keepGuard(_ kernel: KernelReconciler) async {
        let table = NftTable(vxlanGuard.table, kernel: kernel)
        await kernel.keep("the guard of the VXLAN port", watching: [.rules], wakeup: guardWakeup) {
            pass in
            guard plan.mode == .vxlan else {
                guard try table.name.exists() else { return }
                try await plan.closingOtherWays(deadEnd: hostInterface).enforce()
                return try await table.remove()
            }
            guard let known: [String: OverlayPlan.Peer] = peers.withLock({ $0 }) else { return }
            do throws(KernelError) {
                let addresses: Set<IPAddress> = Set(known.values.map(\.address))
                try await table.hold(
                    vxlanGuard.script(own: plan.own.address, peers: addresses), isPoll: pass.isPoll)
                setGuarded(true)
            } catch {
                setGuarded((try? table.name.exists()) == true)
                throw error
            }
        }
    }

    private func setGuarded(_ value: Bool) {
        if isGuarded.withLock({ exchange(&$0, with: value) }) != value { wakeup.signal() }
    }

    private func keepRoutes(_ kernel: KernelReconciler, servers: () -> Set<String>) async {
        let hint: String = plan.device == nil ? " (direct routes need one subnet)" : ""
        let name: String = "the routes to other hosts' pods"
        var mesh = WireGuardMesh(own: plan.own, subnet: KernelRoute.subnet(of: plan.own.address))
        var applied: Set<OverlayPlan.Peer>?
        await kernel.keep(name + hint, watching: [.routing], wakeup: wakeup) { _ in
            let known: Set<OverlayPlan.Peer>? = peers.withLock { $0 }.map { Set($0.values) }
            // Plaintext must end even if no server answers, or the device cannot be made.
            if known == nil || plan.mode == .wireguard {
                try await plan.closingOtherWays(deadEnd: hostInterface).enforce()
            }
            guard let wanted = known else { return }
            if plan.mode == .vxlan {
                guard let hasGuard: Bool = isGuarded.withLock({ $0 }) else { return }
                guard hasGuard else {
                    applied = nil
                    try await plan.withoutTunnel.enforce()
                    return
                }
            }
            let state: WireGuardState? = try await plan.wireGuardDevice?.create(identity, ip: ip)
            let commands = try await plan.routing(to: wanted, mtu: Int(clamping: mtu)).enforce()
            if wanted == applied { kernel.noteRepair(of: name, by: commands) }
            applied = wanted
            if let device = plan.wireGuardDevice, let state {
                let links = mesh.links(to: wanted, servers: servers(), given: state, now: .now())
                try await device.change(WireGuardMesh.changes(from: state.links, to: links))
                device.probe(wanted.map(\.podRange.base))
            }
            if let device = plan.device { try KernelSettings.enableForwarding(.ipv4, on: [device]) }
        }
    }
}
