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

    public init() {}

    public var all: RouteSet { part(services.keys, claims.keys, backendCounts.keys) }

    /// Replaces the routes of some Services and returns the part of the table that this affects.
    public mutating func update(
        _ updates: [String: [ServiceRoute]]
    ) -> (old: RouteSet, new: RouteSet) {
        let changed: [String: [ServiceRoute]] = updates.filter {
            services[$0.key, default: []] != $0.value
        }
        let removed: [ServiceRoute] = changed.keys.flatMap { services[$0, default: []] }
        let added: [ServiceRoute] = changed.values.flatMap { $0 }
        let touched: [ServiceRoute] = removed + added
        let frontends: [Frontend] = touched.flatMap(\.frontends)
        let addresses: [IPAddress] = touched.flatMap(\.backends).map(\.address)
        let old: RouteSet = part(changed.keys, frontends, addresses)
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
            set.frontends[frontend] = claims[frontend]?.min {
                $0.origin == $1.origin ? $0.name < $1.name : $0.origin < $1.origin
            }
        }
        set.backendAddresses = Set(addresses.filter { backendCounts[$0] != nil })
        return set
    }
}
