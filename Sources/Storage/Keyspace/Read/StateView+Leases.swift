package import Basics
import LMDB

extension StateView {
    func lease(_ id: Int64) throws(KeyspaceError) -> LeaseEntry? {
        let key = LeaseEntry.key(id)
        guard let bytes = try get(key, in: tables.leases) else {
            try checkNeighbours(of: key, in: .leases)
            return nil
        }
        return try LeaseEntry(decoding: bytes, id: id)
    }

    /// In key order.
    package func keys(ofLease id: Int64) throws(KeyspaceError) -> [Bytes] {
        var keys: [Bytes] = []
        try visitKeys(ofLease: id) { key in
            keys.append(key)
            return true
        }
        // Long keys with a common beginning stand in the order of their hashes.
        return keys.sorted(by: isOrderedBefore)
    }

    /// In the order of their names, until `visit` answers false.
    func visitKeys(ofLease id: Int64, _ visit: (Bytes) -> Bool) throws(KeyspaceError) {
        var walk = try LeaseWalk(self, id)
        while let name = unsafe try walk.nextName(), visit(unsafe try key(ofName: name)) {}
    }

    /// The first refusal that one of a lease's keys gets.
    func refusal(
        ofKeysOf lease: Int64, _ refusal: (Bytes) -> StoreError?
    ) throws(KeyspaceError) -> StoreError? {
        var found: StoreError?
        try visitKeys(ofLease: lease) { key in
            found = refusal(key)
            return found == nil
        }
        return found
    }

    /// By id.
    package func leases() throws(KeyspaceError) -> [LeaseStatus] {
        var leases: [LeaseStatus] = []
        var cursor = unsafe try cursor(tables.leases)
        var next = unsafe try cursor.first()
        while let found = unsafe next {
            guard let id = unsafe LeaseEntry.id(of: found.key) else {
                throw unsafe KeyspaceError(damaged: .leases, found.key, "not a lease id")
            }
            let entry = try LeaseEntry(decoding: unsafe Bytes(found.value), id: id)
            leases.append(
                LeaseStatus(
                    id: id, grantedTTLSeconds: entry.grantedTTLSeconds,
                    remainingTTLSeconds: entry.remainingTTLSeconds))
            unsafe next = try cursor.next(after: found.key)
        }
        return leases.sorted { $0.id < $1.id }
    }
}
