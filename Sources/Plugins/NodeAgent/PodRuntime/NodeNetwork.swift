public import Basics

/// The network settings of a node in a cluster of several hosts.
public struct NodeNetwork: Sendable {
    /// The node's InternalIP.
    public var address: IPAddress?
    /// Of the pods' interfaces under containerd. Elsewhere, path MTU discovery finds it.
    public var mtu: Int64?
    /// The user's own CNI directories, which replace the node's bridge.
    public var cni: (configuration: String, plugins: String)?

    public init() {}
}
