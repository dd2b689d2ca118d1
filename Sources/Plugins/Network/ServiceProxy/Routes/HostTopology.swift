public import Basics
public import HostState
public import Kinds
import PluginParameters

/// The cluster's addresses of one IP family on one host, which may run several nodes.
public struct HostTopology: Sendable, Hashable {
    public struct Node: Sendable, Hashable {
        public var name: String
        public var address: IPAddress
        public var podRange: IPNetwork
        public var zone: String?

        public init(name: String, address: IPAddress, podRange: IPNetwork) {
            self.name = name
            self.address = address
            self.podRange = podRange
        }
    }

    /// Every interface of every Martlet cluster has a name that starts with this.
    public static let interfacePrefix: String = NetworkConstants.interfacePrefix

    public var serviceRange: IPNetwork
    public var clusterRange: IPNetwork
    /// Where pods reach the host's DNS server and API relay.
    public var hostAddress: IPAddress
    public var nodes: [Node]
    /// Where other machines reach this host. Node ports are open there too.
    public var externalAddress: IPAddress?
    /// The node's ExternalIP. A router may translate it to the node address.
    public var publicAddress: IPAddress?
    package var nodePorts: ClosedRange<Int> = ServiceDefaults.nodePorts
    /// Node ports are also open on the host's addresses in these ranges.
    public var nodePortRanges: [IPNetwork] = []
    /// Those addresses, as the proxy last found them.
    var nodePortAddresses: [IPAddress] = []
    /// Those that Services and Gateways have from the pool, as the proxy last found them.
    package var poolAddresses: Set<IPAddress> = []
    /// The ranges of the ServiceCIDRs, as the proxy last found them.
    package var addedServiceRanges: [IPNetwork] = []
    /// TCP endpoints on this host that another table redirects, as the proxy last found them.
    package var redirects: [AddressPort: AddressPort] = [:]
    /// Takes the traffic for the `kubernetes` Service, because it knows which servers answer.
    public var apiRelay: AddressPort?
    /// The source of the host's own packets to Services, where all hosts share `hostAddress`.
    public var sourceAddress: IPAddress?
    /// Whether the user's CNI plugins name the pods' interfaces and route to them.
    public var hasForeignPodInterfaces: Bool = false
    /// False when another cluster on this host uses the range. Then cluster IPs serve only pods.
    public var ownsServiceRange: Bool = true
    /// False when the kernel does not translate replies between pods on one bridge.
    public var filtersBridges: Bool = true
    /// The ports of Martlet's own processes on this host.
    public var servedPorts: [HostPort] = []
    var usesIPVS: Bool = false

    public var family: IPFamily { clusterRange.family }

    /// Where each host's health probes come from. No node has the first /24 of the range.
    package static func probeAddress(in clusterRange: IPNetwork) -> IPAddress {
        clusterRange.address(at: 2) ?? clusterRange.base
    }

    public init(
        serviceRange: IPNetwork, clusterRange: IPNetwork, hostAddress: IPAddress, nodes: [Node]
    ) {
        self.serviceRange = serviceRange
        self.clusterRange = clusterRange
        self.hostAddress = hostAddress
        self.nodes = nodes
    }
}
