import AddressRecords
import Basics
import Kinds
import ObjectCache
import Objects
import Store

/// Checks one host's Leases of addresses against what the cluster knows about that host.
///
/// A check throws `permissionDenied` for a refusal, and the store's error if it could not read.
struct AddressClaims {
    /// An etcd may grant a few seconds more than were asked for.
    private static let sessionSecondsMax: Int64 = AddressLease.seconds + 10

    let host: String
    let cache: ObjectCache
    var freshness: ObjectCache.Freshness = .local

    /// Checks a Lease that the host wants to write over `stored` and attach to `session`.
    func checkClaim(_ value: Bytes, over stored: KeyValue?, session: Int64) async throws(StoreError)
    {
        guard let lease = Self.lease(in: value), lease.scope == .pool, lease.holder == host else {
            throw .permissionDenied
        }
        if let stored, Self.lease(in: stored.value).map(lease.mayReplace) != true {
            throw .permissionDenied
        }
        try await checkEligibility(for: [lease.address])
        _ = try await addresses(on: try await cache.store.leaseTimeToLive(id: session, keys: true))
    }

    /// Checks that the host could claim again all that the store's lease holds.
    func checkRenewal(of session: LeaseStatus) async throws(StoreError) {
        try await checkEligibility(for: try await addresses(on: session))
    }

    /// Refuses a lease of the store that is long, or that holds anything of somebody else.
    private func addresses(on session: LeaseStatus) async throws(StoreError) -> Set<IPAddress> {
        guard session.grantedTTLSeconds <= Self.sessionSecondsMax else { throw .permissionDenied }
        // Any host can attach an Event, which must not cost the holder its addresses.
        let keys = Set(session.keys.filter { !$0.hasPrefix(ResourceKind.event.prefix().start) })
        guard keys.allSatisfy(GateClient.isAddressLease) else { throw .permissionDenied }
        if keys.isEmpty { return [] }
        let leases = try await cache.store.range(RangeRequest(AddressLease.Scope.pool.range))
            .keyValues.filter { $0.lease == session.id }.compactMap { Self.lease(in: $0.value) }
        guard leases.allSatisfy({ $0.holder == host }) else { throw .permissionDenied }
        return Set(leases.map(\.address))
    }

    private func checkEligibility(for addresses: Set<IPAddress>) async throws(StoreError) {
        try await GateClient.Feature.addressPool.require(cache)
        if addresses.isEmpty { return }
        guard
            let node = try await cache.object(.node, namespace: "", name: host, freshness)?.object,
            Eligibility.takesTraffic(node), let subnets = Subnets(of: node),
            addresses.allSatisfy(subnets.reach)
        else { throw .permissionDenied }
        var unproven = addresses
        for service in try await list(ObjectSelector(.service)) {
            let own = ServiceAddress.all(of: service).compactMap(\.address)
            if !unproven.isDisjoint(with: own), try await canServe(service, on: node) {
                unproven.subtract(own)
            }
        }
        guard unproven.isEmpty else { throw .permissionDenied }
    }

    private func canServe(_ service: Object, on node: Object) async throws(StoreError) -> Bool {
        // The ingress's Service has no endpoints: every host that reports its interfaces serves it.
        if IngressIdentity.isService(service) { return HardwareAddresses.of(node) != nil }
        guard Eligibility.needsEndpoint(service) else { return true }
        let slices = try await list(ObjectSelector(.endpointSlice, namespace: service.namespace))
        return Eligibility.hasEndpoint(
            on: host, in: slices.filter { $0.label("kubernetes.io/service-name") == service.name })
    }

    private func list(_ selector: ObjectSelector) async throws(StoreError) -> [Object] {
        try await cache.list(selector, freshness).objects.compactMap(\.object)
    }

    private static func lease(in value: Bytes) -> AddressLease? {
        (try? StoredValue(value).decode()).flatMap { AddressLease(Object(kind: .lease, json: $0)) }
    }
}
