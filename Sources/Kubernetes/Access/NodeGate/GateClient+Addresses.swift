import AddressRecords
import Basics
import Kinds
import ObjectCache
import Objects
import Store

/// What the network process may do to announce the addresses of a pool. In a cluster without a
/// pool it can claim and renew none.
extension GateClient {
    static let poolKey: Bytes = ResourceKind.configMap.key(
        namespace: AddressPool.namespace, name: AddressPool.name)

    static func isAddressLease(_ key: Bytes) -> Bool {
        key.hasPrefix(AddressLease.Scope.pool.range.start)
    }

    /// A host writes a Lease in its own name, for an address of the pool or one that a Service
    /// still has. It replaces another host's only if it has more ports open.
    func mayClaim(_ object: Object, over old: Object?, _ cache: ObjectCache) async -> Bool {
        guard let lease = AddressLease(object), lease.scope == .pool, lease.holder == host,
            let stored = try? await cache.object(
                .configMap, namespace: AddressPool.namespace, name: AddressPool.name, .local)?
                .object
        else { return false }
        if let old {
            guard let earlier = AddressLease(old),
                earlier.holder == host || earlier.openPorts < lease.openPorts
            else { return false }
        }
        if (try? AddressPool(configMap: stored))?.contains(lease.address) == true { return true }
        let services: CachedList? = try? await cache.list(ObjectSelector(.service), .local)
        return (services?.objects ?? []).compactMap(\.object).contains { service in
            ServiceAddress.all(of: service).contains { $0.address == lease.address }
        }
    }

    /// It deletes its own Leases, and those that would never expire.
    func mayRelease(_ object: Object, attachedTo session: Int64) -> Bool {
        guard let lease = AddressLease(object) else { return false }
        return session == 0 || lease.holder == host
    }

    /// It renews a short lease of the store that holds nothing but the Leases of addresses. An etcd
    /// may grant a few seconds more than were asked for.
    static func isAddressSession(_ lease: LeaseStatus) -> Bool {
        lease.grantedTTLSeconds <= AddressLease.seconds + 10
            && lease.keys.allSatisfy(isAddressLease)
    }
}
