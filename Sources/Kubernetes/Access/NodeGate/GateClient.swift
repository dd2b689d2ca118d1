import GatewayKinds
public import Identity
import Kinds
import Objects
import Pipeline

/// A process that reaches the store through the gate.
public enum GateClient: Sendable, Hashable {
    case agent(node: String)
    /// The service proxy, DNS and ingress of one host.
    case network(host: String)

    /// Nil for a user who has no access to the gate.
    public init?(_ user: UserInfo) {
        if let node = user.nodeName {
            self = .agent(node: node)
        } else if let host = user.networkHost {
            self = .network(host: host)
        } else {
            return nil
        }
    }

    /// The source of its Events.
    var host: String {
        switch self {
        case .agent(let name), .network(let name): name
        }
    }

    var writeOptions: WriteOptions {
        if case .agent = self { return WriteOptions(user: .node(host), fieldManager: "kubelet") }
        let groups: [String] = [UserInfo.networkGroup, UserInfo.authenticatedGroup]
        return WriteOptions(
            user: UserInfo(name: "system:network:" + host, groups: groups),
            fieldManager: "martlet-network")
    }

    /// The kinds that it may list and watch in full.
    var readableKinds: [ResourceKind] {
        switch self {
        case .agent: [.service, .runtimeClass, .persistentVolume, .csiDriver]
        case .network:
            [
                .service, .endpointSlice, .ingress, .ingressClass, .networkPolicy, .namespace,
                .serviceCIDR,
            ] + GatewayAPI.kinds.filter { !GatewayAPI.newerKinds.contains($0) }
        }
    }
}
