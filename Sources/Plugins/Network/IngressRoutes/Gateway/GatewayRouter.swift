package import Basics
import GatewayKinds
import Objects
import Reconciling

/// A rule with its backends resolved.
package final class GatewayRule: Sendable {
    package let compiled: CompiledRoute.Rule
    /// For requests that reach no backend, and then one for each target.
    package let names: [RouteName]
    /// Whether it has no filters, timeouts or retries.
    package let isPlain: Bool
    private let totalWeight: UInt64
    package let turn: Turn = Turn()

    init(_ rule: CompiledRoute.Rule, of route: ObjectReference) {
        compiled = rule
        names = ([""] + rule.targets.map(\.backend.target.name)).map {
            RouteName(
                namespace: route.namespace, ingress: route.name, service: $0,
                kind: route.kind.singular)
        }
        isPlain =
            rule.filters == nil && rule.targets.allSatisfy { $0.filters == nil }
            && rule.requestTimeout == nil && rule.backendTimeout == nil && rule.retry == nil
        totalWeight = rule.targets.reduce(0) { $0 + UInt64($1.weight) }
    }

    package var namespace: String { names[0].namespace }

    /// The index of the target whose weight covers the point; nil if none has any weight.
    package func target(at draw: UInt64) -> Int? {
        var rest: UInt64 = draw.multipliedFullWidth(by: totalWeight).high
        for index in compiled.targets.indices {
            let weight = UInt64(compiled.targets[index].weight)
            if rest < weight { return index }
            rest -= weight
        }
        return nil
    }
}

/// One match of a rule.
package final class Candidate: Sendable {
    package let match: RouteMatch
    package let rule: GatewayRule
    let owner: RouteOwner
    /// Within its route.
    private let position: Int

    init(_ match: RouteMatch, _ rule: GatewayRule, owner: RouteOwner, position: Int) {
        self.match = match
        self.rule = rule
        self.owner = owner
        self.position = position
    }

    func precedes(_ other: Candidate) -> Bool {
        if match.rank != other.match.rank {
            return other.match.rank.lexicographicallyPrecedes(match.rank)
        }
        return owner === other.owner ? position < other.position : owner.precedes(other.owner)
    }
}

/// The matches of all routes for one hostname on one listener.
final class RuleTable: Sendable {
    /// Whether the routes name the hostname.
    let isNamed: Bool
    private let exact: [ArraySlice<UInt8>: [Candidate]]
    private let patterns: [Candidate]
    private let prefixes: [ArraySlice<UInt8>: [Candidate]]
    /// Of the prefixes, longest first.
    private let lengths: [Int]
    /// For the prefix `/`.
    let root: [Candidate]

    init(_ candidates: some Sequence<Candidate>, isNamed: Bool) {
        var exact: [ArraySlice<UInt8>: [Candidate]] = [:]
        var prefixes: [ArraySlice<UInt8>: [Candidate]] = [:]
        var (patterns, root): ([Candidate], [Candidate]) = ([], [])
        for candidate in candidates {
            switch candidate.match.path {
            case .exact(let path): exact[path[...], default: []].append(candidate)
            case .pattern: patterns.append(candidate)
            case .prefix(let path) where path.isEmpty: root.append(candidate)
            case .prefix(let path): prefixes[path[...], default: []].append(candidate)
            }
        }
        func sorted(_ list: [Candidate]) -> [Candidate] {
            list.count == 1 ? list : list.sorted { $0.precedes($1) }
        }
        self.isNamed = isNamed
        self.exact = exact.mapValues(sorted)
        self.prefixes = prefixes.mapValues(sorted)
        self.patterns = sorted(patterns)
        self.root = sorted(root)
        lengths = Set(prefixes.keys.lazy.map(\.count)).sorted(by: >)
    }

    /// Tries exact paths, patterns, and then prefixes from the longest on.
    func candidate(for request: inout RoutedRequest) -> Candidate? {
        let path: Bytes = request.head.path
        if !exact.isEmpty, let found = Self.first(exact[path[...]], &request) { return found }
        if let found = Self.first(patterns, &request) { return found }
        for length in lengths
        where length == path.count || length < path.count && path[length] == .slash {
            request.steps -= length
            if let found = Self.first(prefixes[path[..<length]], &request) { return found }
        }
        return Self.first(root, &request)
    }

    private static func first(_ list: [Candidate]?, _ request: inout RoutedRequest) -> Candidate? {
        guard let list else { return nil }
        for candidate in list where request.steps < 0 || candidate.match.matches(&request) {
            return candidate
        }
        return nil
    }
}

/// What one listener serves.
package final class Entrance: Sendable {
    /// The rules of a listener that is not served.
    struct Unserved: Sendable {
        let hostname: String
        let tables: HostnameTable<RuleTable>
    }

    /// The listener's hostname.
    private let name: String
    package let mode: CompiledListener.Mode
    package let certificates: [ListenerCertificate]
    /// The CAs of which a client needs a certificate, in PEM.
    package let clientAuthorities: String?
    /// The CAs, if a client is asked for a certificate but served with any or none.
    package let invitedAuthorities: String?
    /// Shown to backends.
    package let identity: ListenerCertificate?
    let tables: HostnameTable<RuleTable>
    /// Of the same Gateway and port.
    private let unserved: HostnameTable<Unserved>?

    init(
        name: String, mode: CompiledListener.Mode, certificates: [ListenerCertificate],
        clientAuthorities: String?, invitedAuthorities: String?, identity: ListenerCertificate?,
        tables: HostnameTable<RuleTable>, unserved: HostnameTable<Unserved>?
    ) {
        self.clientAuthorities = clientAuthorities
        self.invitedAuthorities = invitedAuthorities
        self.identity = identity
        self.name = name
        self.unserved = unserved
        self.mode = mode
        self.certificates = certificates
        self.tables = tables
    }

    var isNamed: Bool { !name.isEmpty }

    /// Whether the request has come here only because the listener of its guard is not served.
    func bypassesGuard(_ request: inout RoutedRequest) -> Bool {
        guard let unserved else { return false }
        let host: String = request.head.host
        let found: Candidate? = unserved.first(matching: host) { other in
            hostname(other.hostname, covers: name)
                ? nil : other.tables.first(matching: host) { $0.candidate(for: &request) }
        }
        return found != nil
    }

    /// Of a TCP or UDP listener: the rule of its oldest route.
    package var soleRule: GatewayRule? { rule(forServer: "") }

    /// Of a listener that does not read HTTP.
    package func rule(forServer name: String) -> GatewayRule? {
        tables.first(matching: name) { $0 }?.root.first?.rule
    }
}

/// Chooses the rule of a Gateway API route for a request. Pure.
package struct GatewayRouter: Sendable {
    package struct Port: Sendable {
        package let use: PortUse
        var entrances: HostnameTable<Entrance> = HostnameTable()

        /// Only the most specific listener gets a request.
        package func entrance(for host: String) -> Entrance? {
            entrances.first(matching: host) { $0 }
        }

        /// Whether the request's route or listener names its host without a wildcard.
        func namesHost(of head: RequestHead) -> Bool {
            var request = RoutedRequest(head)
            let table: RuleTable? = entrance(for: head.host)?.tables.value(named: head.host)
            return table?.candidate(for: &request) != nil
                || entrances.value(named: head.host) != nil
        }

        /// With `needsHostname`, only routes count that have a hostname or whose listener has one,
        /// and a request that none of them takes is not refused for its server name.
        func route(_ head: RequestHead, from origin: Origin, needsHostname: Bool) throws(Refusal)
            -> Candidate?
        {
            guard let entrance = entrance(for: head.host) else { return nil }
            var request = RoutedRequest(head)
            var found: Candidate?
            if entrance.mode == .http || entrance.mode == .https {
                found = entrance.tables.first(matching: head.host) { table in
                    needsHostname && !entrance.isNamed && !table.isNamed
                        ? nil : table.candidate(for: &request)
                }
            }
            if found != nil || !needsHostname, let name = origin.serverName, name != head.host,
                self.entrance(for: name) !== entrance
            {
                throw Refusal(421, "this host needs a connection of its own")
            }
            // The handshake may have been an Ingress's, or older than the listener's CAs.
            if found != nil, let needed = entrance.clientAuthorities,
                origin.clientAuthorities != needed
            {
                throw Refusal(421, "this host needs a new connection with a client certificate")
            }
            if found != nil, entrance.bypassesGuard(&request) {
                throw Refusal(500, "the rule's listener is not served; see the Gateway's status")
            }
            guard request.steps >= 0 else {
                throw Refusal(414, "the request is too long for this host's rules")
            }
            return found
        }
    }

    /// At the addresses of the ingress.
    private(set) var ports: [Int: Port] = [:]
    /// At the addresses that Gateways have of the pool.
    var own: [IPAddress: [Int: Port]] = [:]
    package private(set) var datagrams: [ListenerSocket: Entrance] = [:]
    /// By `BackendReference.id`, so that a change of endpoints touches no rule.
    package var backends: [Int: Backend] = [:]
    /// Whether any listener has an identity.
    package var hasIdentities: Bool = false

    package init() {}

    /// The listeners on the socket at which a connection came in.
    package func port(of origin: Origin) -> Port? {
        guard let port = port(origin.port, at: origin.gatewayAddress),
            port.use == (origin.isTLS ? .tls : .http)
        else { return nil }
        return port
    }

    /// Nil stands for the addresses of the ingress.
    package func port(_ number: Int, at address: IPAddress?) -> Port? {
        if let address { return own[address]?[number] }
        return ports.isEmpty ? nil : ports[number]
    }

    /// The local address of a connection, if it is a Gateway's own.
    package func gatewayAddress(_ local: @autoclosure () -> String?) -> IPAddress? {
        guard !own.isEmpty, let address = local().flatMap({ IPAddress($0) }) else { return nil }
        return own[address] == nil ? nil : address
    }

    mutating func add(_ entrance: Entrance, for key: ListenerKey, at address: IPAddress?) {
        let empty = Port(use: entrance.mode.use)
        if key.isUDP {
            datagrams[ListenerSocket(address: address, port: key.port, isUDP: true)] = entrance
        } else if let address {
            own[address, default: [:]][key.port, default: empty].entrances.set(
                entrance, for: key.hostname)
        } else {
            ports[key.port, default: empty].entrances.set(entrance, for: key.hostname)
        }
    }

    func routes(to endpoint: Endpoint) -> Bool {
        backends.values.contains { backend in
            backend.endpoints.contains {
                $0.address == endpoint.address && $0.port == endpoint.port
            }
        }
    }
}
