package import HTTP
import History

/// The memory for the bodies of requests. No pool takes from another.
package struct BodyPools: Sendable {
    /// Its accounts are tenants.
    package let users: ClaimPool
    /// For callers who are anonymous or not yet authenticated. Its accounts are addresses.
    package let strangers: ClaimPool
    /// A restore may be larger than the users' whole pool.
    let restores: ClaimPool = ClaimPool(limitBytes: HistoryRequest.restoreBytesMax + (1 << 20))

    init(userBytes: Int) {
        users = ClaimPool(limitBytes: userBytes)
        strangers = ClaimPool(limitBytes: min(userBytes / 8, 32 << 20))
    }
}
