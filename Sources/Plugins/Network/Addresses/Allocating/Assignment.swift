import AddressRecords
import Basics
import Kinds
import Objects
import Reconciling

/// One round of choosing addresses. Pure.
///
/// An address that a Service gives up is free only in a later round, when the view shows that.
struct Assignment {
    private static let unreached: String = "is not a machine's address in any Ready host's subnet"

    /// No Service keeps one of these.
    var api: Set<IPAddress> = []
    var nodes: [IPAddress: String] = [:]
    var clusterRanges: [IPNetwork] = []
    /// Other machines answer for these.
    var foreign: Set<IPAddress> = []
    /// Of the hosts that may announce addresses. Nil if that is not known or does not matter.
    var subnets: Subnets?
    private var uses: [IPAddress: AddressUse] = [:]

    /// Of two Services that have one address and may not share it, the earlier keeps it.
    init(_ services: [Object]) {
        for service in services {
            for record in ServiceAddress.all(of: service) {
                guard let address = record.address, uses[address]?.problem(adding: service) == nil
                else { continue }
                uses[address, default: AddressUse(record, by: service)].add(service)
            }
        }
    }

    /// The Service's records: those that it keeps, new ones, or the reason why it gets none. It
    /// keeps an address that clients may know until it gets another, even if the pool or its own
    /// request has changed.
    mutating func choose(
        for service: Object, from given: Result<AddressPool, AddressPool.Invalid>?
    ) -> [ServiceAddress] {
        let families: [IPFamily] = service.clusterIPs.map(\.family)
        let first: IPFamily = families.first ?? .ipv4
        let held: [ServiceAddress] = ServiceAddress.all(of: service).filter {
            $0.address.map { uses[$0]?.includes(service) == true && !isReserved($0) } == true
        }.map { $0.kept(because: nil) }
        func keeping(_ refusal: ServiceAddress, from held: [ServiceAddress]) -> [ServiceAddress] {
            let known: [ServiceAddress] = held.filter { !$0.isUnknown }
            return known.isEmpty ? [refusal] : known.map { $0.kept(because: refusal.message) }
        }
        switch given {
        case nil:
            return [ServiceAddress(first, lacking: .noPool, "the cluster has no address pool")]
        case .failure(let error): return keeping(Self.lacking(first, error), from: held)
        case .success(let pool):
            let wishes: [String] = ServiceAddress.wishes(of: service)
            if !wishes.isEmpty {
                let granted: [ServiceAddress] = grant(wishes, to: service, families, held, pool)
                return granted.first { $0.address == nil }.map { keeping($0, from: held) }
                    ?? granted
            }
            do { try pool.check(against: clusterRanges, nodes: nodes) } catch {
                return keeping(Self.lacking(first, error), from: held)
            }
            let served: [IPFamily] = families.filter(pool.has)
            return (served.isEmpty ? [first] : served).flatMap { family -> [ServiceAddress] in
                let own: [ServiceAddress] = held.filter { $0.family == family }
                if let kept = own.first(where: { stays($0, in: pool) }) { return [kept] }
                let new: ServiceAddress = take(family, for: service, from: pool)
                return new.address == nil ? keeping(new, from: own) : [new]
            }
        }
    }

    /// An address that clients may know stays, even if another machine takes it or no host is left
    /// for it.
    private func stays(_ record: ServiceAddress, in pool: AddressPool) -> Bool {
        guard let address = record.address, pool.contains(address) else { return false }
        // The address has never worked, and it never would.
        if record.state == .assigned, foreign.contains(address) { return false }
        return !record.isUnknown || !foreign.contains(address) && subnets?.reach(address) != false
    }

    private mutating func take(
        _ family: IPFamily, for service: Object, from pool: AddressPool
    ) -> ServiceAddress {
        if let key = MetalLB.sharingKey(of: service) {
            let shared: [IPAddress: AddressUse] = uses.filter { address, use in
                use.sharingKey == key && address.family == family && !isReserved(address)
                    && stays(use.record, in: pool) && use.problem(adding: service) == nil
            }
            if let address = shared.keys.min() { return give(address, to: service) }
        }
        func isTaken(_ address: IPAddress) -> Bool {
            uses[address] != nil || api.contains(address) || foreign.contains(address)
        }
        guard let free = pool.firstFree(family, in: subnets, isTaken: isTaken) else {
            var message: String =
                "the address pool is used up: it has no free \(family.rawValue) address"
            if let other = pool.firstFree(family, isTaken: isTaken) {
                message += " that a host can announce; \(other) \(Self.unreached)"
            }
            let others: [String] = foreign.filter(pool.contains).sorted().prefix(8).map { "\($0)" }
            if !others.isEmpty {
                message += "; other machines answer for " + others.joined(separator: ", ")
            }
            return ServiceAddress(family, lacking: .exhausted, message)
        }
        return give(free, to: service)
    }

    private mutating func give(_ address: IPAddress, to service: Object) -> ServiceAddress {
        let record: ServiceAddress = uses[address]?.record ?? Self.assigned(address)
        uses[address, default: AddressUse(record, by: service)].add(service)
        return record
    }

    /// A Service gets all the addresses that it asks for, or none.
    private mutating func grant(
        _ wishes: [String], to service: Object, _ families: [IPFamily],
        _ held: [ServiceAddress], _ pool: AddressPool
    ) -> [ServiceAddress] {
        var granted: [IPAddress] = []
        for wish in wishes {
            func refusal(_ problem: String) -> [ServiceAddress] {
                let message: String = "the address \(wish.prefix(64)) \(problem)"
                return [ServiceAddress(families.first ?? .ipv4, lacking: .notUsable, message)]
            }
            guard let address = IPAddress(wish) else { return refusal("is not an IP address") }
            if let problem = problem(of: address, for: service, pool) { return refusal(problem) }
            guard families.contains(address.family) else {
                return refusal("is not of the Service's IP families")
            }
            guard !granted.contains(where: { $0.family == address.family }) else {
                return refusal("is the second address of its IP family")
            }
            let isKnown: Bool = held.contains { $0.address == address && !$0.isUnknown }
            guard isKnown || subnets?.reach(address) != false else {
                return refusal(Self.unreached)
            }
            granted.append(address)
        }
        return granted.map { address in
            held.first { $0.address == address } ?? give(address, to: service)
        }
    }

    private func problem(of address: IPAddress, for service: Object, _ pool: AddressPool)
        -> String?
    {
        if !pool.contains(address) { return "is not in the pool \(pool)" }
        if isReserved(address) { return "belongs to the API, a node or a range of the cluster" }
        return uses[address]?.problem(adding: service)
    }

    private func isReserved(_ address: IPAddress) -> Bool {
        api.contains(address) || nodes[address] != nil
            || clusterRanges.contains { $0.contains(address) }
    }

    private static func assigned(_ address: IPAddress) -> ServiceAddress {
        ServiceAddress(address, .assigned, "waits for a host to announce it")
    }

    private static func lacking(_ family: IPFamily, _ error: AddressPool.Invalid) -> ServiceAddress
    {
        ServiceAddress(family, lacking: .invalidPool, "the address pool \(error)")
    }
}

extension ServiceAddress {
    /// Whether no client can have learnt the address yet.
    var isUnknown: Bool { state == .assigned && !awaitsEndpoint || state == .neverAnnounced }
}
