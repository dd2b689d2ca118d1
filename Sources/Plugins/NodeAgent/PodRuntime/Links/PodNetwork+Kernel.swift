package import AgentCore
import Basics
import Glibc
import Host
import KernelState
import Kinds
import PluginParameters

/// Keeps running pods connected when something else on the host changes the kernel's state.
extension PodNetwork {
    /// How to find both ends of a pod's link.
    package enum PodLink: Sendable {
        /// The host's end, and a process in the pod's network namespace.
        case named(String, pid: Int32)
        case ofSandbox(id: String)
    }

    /// Runs until the task is cancelled. `running` gives the pods that should have a link now.
    package func keepConnected(
        hostPorts: HostPortKeeper?, running: @escaping @Sendable () -> [(PodSandbox, PodLink)],
        report: @escaping @Sendable (RuntimeEvent) -> Void
    ) async {
        guard isIsolated, node.cni == nil else { return }
        let kernel = KernelReconciler { sentence in
            report(.warning(reason: "RuntimeRepaired", message: sentence))
        } failed: { piece, error in
            let failure: String? = error.map { "cannot check or repair \(piece): \($0)" }
            if let failure { report(.warning(reason: "NetworkNotReady", message: failure)) }
            report(.networkRepair(piece: piece, failure: failure))
        }
        let attachments = Attachments(bridge: bridge)
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await keepLinks(attachments, kernel) }
            tasks.addTask { await reportLostLinks(of: running, attachments, kernel) }
            tasks.addTask { await disableUnusedIPv6(of: running, kernel) }
            guard let hostPorts else { return }
            for case let pods? in [range, ipv6Range] {
                tasks.addTask { await hostPorts.keep(in: pods, attachments, kernel) }
            }
        }
    }

    func hostPortTable(_ family: IPFamily) -> TableName {
        TableName(family, "martlet-\(bridge)-ports")
    }

    private func keepLinks(_ attachments: Attachments, _ kernel: KernelReconciler) async {
        await kernel.keep("the pods' links", watching: [.routing, .ports]) { _ in
            let listed = Set(try await onThread { try attachments.read() }.map(\.link))
            var hasPods: Bool = false
            var wasGone: Bool = false
            let commands: [RoutingPlan.Command] = try await RoutingPlan.enforce { actual in
                let links: [String] = actual.links.map(\.name)
                    .filter { listed.contains($0) || $0.hasPrefix(bridge + "-") }
                hasPods = !links.isEmpty
                if hasPods, !actual.links.contains(where: { $0.name == bridge }) { wasGone = true }
                // A stop removes the links before the bridge, so this never undoes one.
                return hasPods ? plan(connecting: links) : RoutingPlan()
            }
            if wasGone { kernel.noteRepair("the bridge \(bridge) was gone, and is restored") }
            // A new bridge or port lacks its options without anybody's doing.
            if commands.contains(where: { !$0.setsBridgeOption }) {
                kernel.noteRepair("pods are connected to \(bridge) again")
            }
            KernelSettings.ignoreRouterAdvertisements(on: bridge)
            if hasPods { try KernelSettings.enableForwarding(.ipv4, on: [bridge]) }
        }
    }

    private func plan(connecting links: [String]) -> RoutingPlan {
        var own = RoutingState.Link(bridge, .bridge)
        own.mac = [2, UInt8(ascii: "m")] + IPAddress(v4: gateway).bytes
        (own.filtersIPv4, own.filtersIPv6) = (true, ipv6Range == nil ? nil : true)
        var plan = RoutingPlan()
        plan.wanted.links = [own]
        for name in links {
            var port = RoutingState.Link(name, .other)
            (port.master, port.hasHairpin) = (bridge, true)
            plan.wanted.links.append(port)
        }
        for case let pods? in [range, ipv6Range] {
            guard let address = pods.address(at: 1) else { continue }
            plan.wanted.addresses.append(
                RoutingState.Address(address, prefixLength: pods.prefixLength, on: bridge))
            var route = RoutingState.Route(pods, device: bridge)
            route.origin = RoutingState.Route.kernelOrigin
            if address.isIPv6 { route.metric = 256 } else { route.source = address }
            plan.wanted.routes.append(route)
        }
        return plan
    }

    /// A deleted link takes the pod's interface with it, and only a new sandbox has one again.
    private func reportLostLinks(
        of running: @Sendable () -> [(PodSandbox, PodLink)], _ attachments: Attachments,
        _ kernel: KernelReconciler
    ) async {
        // The agent may learn of a sandbox's end a little after its link has gone.
        var deadlines: [String: MonotonicTime] = [:]
        await kernel.keep("the pods' interfaces", watching: [.ports]) { _ in
            let sandboxes: [Attachments.Sandbox] = try await onThread { try attachments.read() }
            let earlier: [String: MonotonicTime] = exchange(&deadlines, with: [:])
            let now = MonotonicTime.now()
            for (pod, link) in running() {
                let name: String? =
                    switch link {
                    case .named(let text, _): text
                    case .ofSandbox(let id): sandboxes.first(where: { $0.id == id })?.link
                    }
                guard let name, unsafe if_nametoindex(name) == 0, errno == ENODEV else { continue }
                let place: String = "pod/\(pod.name) in \(pod.namespace)"
                deadlines[place] = earlier[place] ?? now.advanced(milliseconds: 2_000)
            }
            let lost: [String] = deadlines.filter { $0.value <= now }.keys.sorted()
            guard !lost.isEmpty else { return }
            throw KernelError(
                "replace the pods whose link was deleted: \(lost.joined(separator: ", "))")
        }
    }
}
