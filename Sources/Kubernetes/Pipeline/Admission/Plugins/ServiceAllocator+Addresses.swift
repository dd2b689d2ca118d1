import Basics
import Documents
import Kinds
import Objects
import Pipeline
import Store
import Views

extension ServiceAllocator {
    /// A range, and the ServiceCIDR that adds it to the cluster's own.
    private typealias Pool = (range: IPNetwork, source: Object?)

    /// Checks the Service's families against the cluster's, and adds the second where it is wanted.
    func completeFamilies(_ spec: inout CoreV1.ServiceSpec, old: Object?, _ claims: ServiceClaims)
        throws(APIError)
    {
        if spec.clusterIP == "None", spec.selector.isEmpty { return }
        // An unrelated update neither adds an address nor fails for one that a restore has brought.
        if let before = old.map({ CoreV1.Service($0).spec }), before.ipFamilies == spec.ipFamilies,
            before.ipFamilyPolicy == spec.ipFamilyPolicy, before.clusterIPs == spec.clusterIPs
        {
            return
        }
        let cause: String = "the cluster has only an IPv4 Service range"
        if ranges.count == 1, spec.ipFamilyPolicy == "RequireDualStack" {
            throw claims.invalid("spec.ipFamilyPolicy", "RequireDualStack", cause)
        }
        if ranges.count == 1, let index = spec.ipFamilies.firstIndex(of: IPFamily.ipv6.rawValue) {
            throw claims.invalid("spec.ipFamilies[\(index)]", "IPv6", cause)
        }
        if ranges.count == 2, spec.ipFamilyPolicy != "SingleStack", spec.ipFamilies.count == 1,
            let first = IPFamily(rawValue: spec.ipFamilies[0])
        {
            spec.ipFamilies.append(first.other.rawValue)
        }
    }

    /// Checks the addresses that the Service names, and chooses one for each further family.
    func assignAddresses(_ service: inout CoreV1.Service, _ claims: ServiceClaims)
        async throws(APIError)
    {
        guard service.spec.clusterIP != "None" else { return }
        var addresses: [String] = service.spec.clusterIPs.filter { !$0.isEmpty }
        let owner: String = "\(service.metadata.namespace)/\(service.metadata.name)"
        for given in addresses where !claims.held.contains(given) {
            guard let cause = try await objection(to: given, for: owner, claims) else { continue }
            throw claims.invalid(
                "spec.clusterIPs", .array(addresses.map(JSON.string)),
                "failed to allocate IP \(given): \(cause)")
        }
        for name in service.spec.ipFamilies.dropFirst(addresses.count) {
            addresses.append(try await choose(IPFamily(rawValue: name) ?? .ipv4, claims))
        }
        service.spec.clusterIP = addresses.first ?? ""
        service.spec.clusterIPs = addresses
    }

    private func objection(to given: String, for owner: String, _ claims: ServiceClaims)
        async throws(APIError) -> String?
    {
        guard let address = IPAddress(given), address.description == given else {
            return "the provided IP is not in canonical form"
        }
        func holds(_ pool: Pool) -> Bool {
            pool.range.contains(address)
                && Self.offsets(pool.range)?.contains(address.value - pool.range.base.value) == true
        }
        var pools: [Pool] = ownPools(address.family)
        if !pools.contains(where: holds) { pools += try await addedPools(address.family, claims) }
        guard let pool = pools.first(where: holds) else {
            let valid: String = pools.prefix(10).map(\.range.description).joined(separator: ", ")
            return "the provided IP is not in the valid range. The range of valid IPs is \(valid)"
        }
        if try await claims.isTaken(address) { return "provided IP is already allocated" }
        if let holder = holder(ofReserved: address), holder != owner {
            return "it is reserved for the Service \(holder)"
        }
        depend(on: pool, claims)
        return nil
    }

    /// The cluster's own range is used up first.
    private func choose(_ family: IPFamily, _ claims: ServiceClaims) async throws(APIError)
        -> String
    {
        if let address = try await choose(from: ownPools(family), claims) { return address }
        let added: [Pool] = try await addedPools(family, claims)
        if let address = try await choose(from: added, claims) { return address }
        throw .internalError("failed to allocate a serviceIP: range is full")
    }

    private func choose(from pools: [Pool], _ claims: ServiceClaims) async throws(APIError)
        -> String?
    {
        for pool in pools {
            guard let offsets = Self.offsets(pool.range) else { continue }
            let last = Int64(min(offsets.upperBound, 1 << 48))
            let offset: Int64? = try await claims.free(
                in: 1...last, spared: min(max(16, (last + 2) / 16), 256)
            ) { (offset: Int64) async throws(APIError) -> Bool in
                guard let address = pool.range.address(at: UInt128(offset)),
                    holder(ofReserved: address) == nil
                else { return false }
                return try await !claims.isTaken(address)
            }
            guard let offset else { continue }
            depend(on: pool, claims)
            return pool.range.address(at: UInt128(offset))?.description
        }
        return nil
    }

    private func ownPools(_ family: IPFamily) -> [Pool] {
        ranges.filter { $0.family == family }.map { ($0, nil) }
    }

    private func addedPools(_ family: IPFamily, _ claims: ServiceClaims) async throws(APIError)
        -> [Pool]
    {
        var pools: [Pool] = []
        for object in try await claims.session.list(.serviceCIDR).sorted(by: { $0.name < $1.name })
        where !object.isBeingDeleted {
            for range in object.serviceRanges
            where range.family == family && !ranges.contains(range) {
                pools.append((range, object))
            }
        }
        return pools
    }

    /// No address may come out of a ServiceCIDR whose deletion has begun.
    private func depend(on pool: Pool, _ claims: ServiceClaims) {
        guard let source = pool.source else { return }
        let isStaged: Bool = claims.session.stagedObjects(.serviceCIDR).contains {
            $0.name == source.name
        }
        if !isStaged {
            claims.guards.append(.modRevision(key: source.key, equals: source.revision))
        }
    }

    private func holder(ofReserved address: IPAddress) -> String? {
        if address == ranges[0].address(at: 1) { return "default/kubernetes" }
        return address == ranges[0].address(at: 10) ? "kube-system/kube-dns" : nil
    }

    /// Without the first address, and without IPv4's broadcast address. Nil if none is left.
    private static func offsets(_ range: IPNetwork) -> ClosedRange<UInt128>? {
        let unusable: UInt128 = range.base.isIPv6 ? 0 : 1
        return range.hostMask > unusable ? 1...range.hostMask - unusable : nil
    }
}
