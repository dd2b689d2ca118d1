package import Basics
package import HostState
package import Objects
import Views

/// The frontends that belong to the cluster's hosts, and that no Service gets.
public struct TakenPorts: Sendable, Equatable {
    /// By Martlet.
    private(set) var served: Set<Frontend> = []
    /// By any program. Only a node port may take these.
    private(set) var listening: Set<Frontend> = []
    /// By the node ports of another cluster.
    var foreign: Set<Frontend> = []

    static let foreignCause: String = "belongs to another cluster on this host"

    public init() {}

    /// What a Node reports of its host.
    package init(node: Object) {
        add(
            served: HostPort.listed(HostPort.servedAnnotation, of: node) ?? [],
            listening: HostPort.listed(HostPort.listeningAnnotation, of: node) ?? [],
            at: CoreV1.Node(node).status.addresses.prefix(16).compactMap { IPAddress($0.address) })
    }

    /// Adds the ports of a host with these addresses.
    package mutating func add(served: [HostPort], listening: [HostPort], at addresses: [IPAddress])
    {
        func frontends(_ port: HostPort) -> [Frontend] {
            (port.address.map { [$0] } ?? addresses).map {
                Frontend(port.isUDP ? .udp : .tcp, AddressPort($0, port.number))
            }
        }
        self.served.formUnion(served.flatMap(frontends))
        self.listening.formUnion(listening.flatMap(frontends))
    }

    mutating func formUnion(_ other: TakenPorts) {
        served.formUnion(other.served)
        listening.formUnion(other.listening)
    }

    /// Why a route of this origin cannot have the frontend, or nil.
    func conflict(_ frontend: Frontend, _ origin: ServiceRoute.Origin) -> String? {
        if origin == .clusterIP { return nil }
        if served.contains(frontend) { return "is served by Martlet" }
        if foreign.contains(frontend) { return Self.foreignCause }
        return origin != .nodePort && listening.contains(frontend) ? "is in use on its host" : nil
    }

    func difference(from other: TakenPorts) -> Set<Frontend> {
        served.symmetricDifference(other.served)
            .union(listening.symmetricDifference(other.listening))
            .union(foreign.symmetricDifference(other.foreign))
    }
}
