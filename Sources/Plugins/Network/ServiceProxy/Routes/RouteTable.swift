public import Basics

/// A part of the route table. A backend is given the same part before and after an update.
public struct RouteSet: Sendable, Equatable {
    public var routes: [ServiceRoute] = []
    /// The route that serves each frontend.
    public var frontends: [Frontend: ServiceRoute] = [:]
    /// A connection from one of these addresses may be forwarded to the same address.
    public var backendAddresses: Set<IPAddress> = []

    public init() {}
}

/// The routes of all Services. An update costs in proportion to the Services that changed.
public struct RouteTable: Sendable {
    private var services: [String: [ServiceRoute]] = [:]
    private var claims: [Frontend: [ServiceRoute]] = [:]
    private var backendCounts: [IPAddress: Int] = [:]
    private var taken: TakenPorts = TakenPorts()

    public init() {}

    public var all: RouteSet { part(services.keys, claims.keys, backendCounts.keys) }

    /// One port of a host that it asks for in vain, for each such Service.
    package var conflicts: [String: String] {
        var found: [String: String] = [:]
        for frontend in taken.difference(from: TakenPorts()) {
            for route in claims[frontend] ?? [] {
                guard let cause = taken.conflict(frontend, route.origin) else { continue }
                let service: String = route.name.split(separator: "/").prefix(2).joined(
                    separator: "/")
                let text: String =
                    "\(frontend.destination)/\(frontend.transport.rawValue.uppercased()) \(cause)"
                found[service] = min(found[service] ?? text, text)
            }
        }
        return found
    }

    /// Whether these routes have a node port or an external address that no Service has yet.
    func wouldExpose(_ updates: [String: [ServiceRoute]]) -> Bool {
        updates.values.joined().contains { route in
            route.origin != .clusterIP && route.frontends.contains { claims[$0] == nil }
        }
    }

    /// Replaces the routes of some Services, and the hosts' ports unless they are nil. Returns
    /// the part of the table that this affects.
    public mutating func update(
        _ updates: [String: [ServiceRoute]], taken newTaken: TakenPorts? = nil
    ) -> (old: RouteSet, new: RouteSet) {
        let changed: [String: [ServiceRoute]] = updates.filter {
            services[$0.key, default: []] != $0.value
        }
        let removed: [ServiceRoute] = changed.keys.flatMap { services[$0, default: []] }
        let added: [ServiceRoute] = changed.values.flatMap { $0 }
        let touched: [ServiceRoute] = removed + added
        let frontends: [Frontend] =
            touched.flatMap(\.frontends) + (newTaken?.difference(from: taken) ?? [])
        let addresses: [IPAddress] = touched.flatMap(\.backends).map(\.address)
        let old: RouteSet = part(changed.keys, frontends, addresses)
        taken = newTaken ?? taken
        for route in removed { remove(route) }
        for route in added { add(route) }
        for (key, routes) in changed { services[key] = routes.isEmpty ? nil : routes }
        return (old, part(changed.keys, frontends, addresses))
    }

    private mutating func add(_ route: ServiceRoute) {
        for frontend in route.frontends { claims[frontend, default: []].append(route) }
        for backend in route.backends { backendCounts[backend.address, default: 0] += 1 }
    }

    private mutating func remove(_ route: ServiceRoute) {
        for frontend in route.frontends {
            claims[frontend]?.removeAll { $0.name == route.name }
            if claims[frontend]?.isEmpty == true { claims[frontend] = nil }
        }
        for backend in route.backends {
            let count: Int = backendCounts[backend.address, default: 0] - 1
            backendCounts[backend.address] = count > 0 ? count : nil
        }
    }

    private func part(
        _ keys: some Sequence<String>, _ frontends: some Sequence<Frontend>,
        _ addresses: some Sequence<IPAddress>
    ) -> RouteSet {
        var set = RouteSet()
        set.routes = keys.sorted().flatMap { services[$0, default: []] }
        for frontend in frontends {
            let allowed: [ServiceRoute]? = claims[frontend]?.filter {
                taken.conflict(frontend, $0.origin) == nil
            }
            set.frontends[frontend] = allowed?.min {
                $0.origin == $1.origin ? $0.name < $1.name : $0.origin < $1.origin
            }
        }
        set.backendAddresses = Set(addresses.filter { backendCounts[$0] != nil })
        return set
    }
}
