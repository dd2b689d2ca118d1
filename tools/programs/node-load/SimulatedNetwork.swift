import Basics
import Kinds
import Objects
import Store

/// The requests of a joined host's network process, in a cluster without the Gateway API.
struct SimulatedNetwork: Sendable {
    private static let kinds: [ResourceKind] = [
        .service, .endpointSlice, .node, .ingress, .ingressClass, .serviceCIDR,
    ]

    private let gate: GateConnection
    private let policies: Locked<(any WatchStream)?> = Locked(nil)

    init(_ gate: GateConnection) { self.gate = gate }

    func run() async {
        let definition: KeyRange = .key(
            ResourceKind.customResourceDefinition.key(
                namespace: "", name: "gatewayclasses.gateway.networking.k8s.io"))
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await gate.follow(GateConnection.prefix("/martlet/servers/")) }
            tasks.addTask { await gate.follow(definition) }
            for kind in Self.kinds { tasks.addTask { await cache(kind) } }
            var hasPolicy: Bool = false
            await cache(.networkPolicy) { _ in
                guard !hasPolicy else { return }
                hasPolicy = true
                for kind: ResourceKind in [.namespace, .pod] { tasks.addTask { await cache(kind) } }
            }
        }
    }

    /// Before a new pod gets its rules, the process makes sure that it has every policy.
    func confirmPolicies() async throws {
        let start: Bytes = ResourceKind.networkPolicy.prefix().start
        _ = try await gate.store.range(
            RangeRequest(KeyRange(start: start, end: .before(start + [0]))))
        policies.withLock { $0 }?.requestProgress()
    }

    private func cache(_ kind: ResourceKind, _ put: (KeyValue) -> Void = { _ in }) async {
        await gate.follow(
            kind.prefix(), sweepSeconds: 15,
            onWatch: { watch in
                if kind == .node { gate.tally.count("networks") }
                if kind == .networkPolicy { policies.withLock { $0 = watch } }
            }, put)
    }
}
