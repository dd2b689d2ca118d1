public import Basics

public enum TransportProtocol: String, Sendable {
    case tcp, udp, sctp
}

public struct AddressPort: Sendable, Hashable, Comparable, CustomStringConvertible {
    public let address: IPAddress
    public let port: UInt16

    public init(_ address: IPAddress, _ port: UInt16) {
        self.address = address
        self.port = port
    }

    public var description: String {
        address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)"
    }

    public static func < (left: AddressPort, right: AddressPort) -> Bool {
        left.address == right.address ? left.port < right.port : left.address < right.address
    }
}

/// A destination at which clients reach a Service.
public struct Frontend: Sendable, Hashable {
    public let transport: TransportProtocol
    public let destination: AddressPort

    public init(_ transport: TransportProtocol, _ destination: AddressPort) {
        self.transport = transport
        self.destination = destination
    }
}

/// How new connections to some frontends of one Service port are forwarded, in terms that any
/// packet filter can implement. Its names contain only `a-z`, `0-9`, `-` and `/`.
public struct ServiceRoute: Sendable, Hashable {
    /// When two Services claim a frontend, the earlier case wins.
    public enum Origin: Sendable, Comparable {
        case clusterIP
        /// A cluster IP from a ServiceCIDR. Such a range may overlap the host's own addresses.
        case addedClusterIP
        case nodePort, loadBalancer, externalIP
    }

    public enum Action: Sendable, Hashable {
        /// To one of these backends, sorted and never empty.
        case forward([AddressPort])
        case reject
        case drop

        public var backends: [AddressPort] {
            if case .forward(let backends) = self { backends } else { [] }
        }
    }

    /// Which clients have their source address replaced, so that replies return through this host.
    public enum Masquerade: Sendable {
        case never, outsideCluster, always
    }

    public struct SourceRule: Sendable, Hashable {
        public var source: IPNetwork
        public var action: Action
    }

    /// Shared by the routes of one Service port.
    public var portName: String
    /// Unique among all routes.
    public var name: String
    public var origin: Origin
    public var transport: TransportProtocol
    public var destinations: [AddressPort]
    /// Packets from elsewhere are dropped; nil allows all.
    public var allowedSources: [IPNetwork]?
    public var masquerade: Masquerade
    /// The first one that matches the client replaces `action`.
    public var sourceRules: [SourceRule] = []
    /// For the host's own packets, which are masqueraded. One of `sourceRules` has the same action.
    public var hostAction: Action?
    public var action: Action
    public var affinitySeconds: Int64?
    /// For UDP, the terminating backends that still serve. Their flows stay with them.
    public var draining: Set<AddressPort> = []
    /// Whether the destinations are of the address pool, where no pod's host port may come first.
    package var isPooled: Bool = false

    public var frontends: [Frontend] { destinations.map { Frontend(transport, $0) } }

    public var backends: Set<AddressPort> {
        Set(action.backends).union(sourceRules.flatMap { $0.action.backends })
    }
}

/// A TCP port that the proxy serves itself because a packet rule cannot.
public enum HostListener: Sendable, Hashable {
    /// Passes each connection to the first target that accepts it.
    case relay([AddressPort])
    case healthCheck(namespace: String, name: String, localEndpoints: Int)
}

/// Everything that one Service needs on this host.
public struct CompiledService: Sendable, Hashable {
    public var routes: [ServiceRoute] = []
    public var listeners: [AddressPort: HostListener] = [:]

    public init() {}
}
