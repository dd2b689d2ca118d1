import ClusterView

/// Decides which claims fit into a number of bytes. Each namespace gets its fair share, and fills
/// it from its oldest object on. The result does not depend on the order of the changes. Pure.
struct Ledger: Sendable {
    struct Key: Sendable, Hashable {
        let account: Int
        let object: ObjectReference
    }

    private struct Namespace: Sendable {
        /// By account.
        var claims: [Int: [ObjectReference: MemoryClaim]] = [:]
        var demand: Int = 0
    }

    private let limitBytes: Int
    private var namespaces: [String: Namespace] = [:]
    private var demand: Int = 0
    /// Nil while all claims fit.
    private var share: Int?
    private var touched: Set<String> = []
    /// By namespace.
    private(set) var refused: [String: [Key: MemoryClaim]] = [:]
    private var refusedBytes: [String: Int] = [:]

    init(limitBytes: Int) { self.limitBytes = limitBytes }

    var admittedBytes: Int { demand - refusedBytes.values.reduce(0, +) }

    func objects(of account: Int, in namespace: String) -> [ObjectReference] {
        Array((namespaces[namespace]?.claims[account] ?? [:]).keys)
    }

    /// Nil withdraws a claim. It takes effect with `settle`.
    mutating func set(_ given: MemoryClaim?, at key: Key) {
        let name: String = key.object.namespace
        var claim: MemoryClaim? = given
        // Any excess has the same result, and this keeps the sums small.
        if let given, given.bytes > limitBytes { claim?.bytes = limitBytes + 1 }
        let old: MemoryClaim? = namespaces[name]?.claims[key.account]?[key.object]
        guard claim != old else { return }
        var namespace: Namespace = namespaces.removeValue(forKey: name) ?? Namespace()
        let growth: Int = (claim?.bytes ?? 0) - (old?.bytes ?? 0)
        namespace.claims[key.account, default: [:]][key.object] = claim
        if namespace.claims[key.account]?.isEmpty == true { namespace.claims[key.account] = nil }
        namespace.demand += growth
        demand += growth
        if !namespace.claims.isEmpty { namespaces[name] = namespace }
        touched.insert(name)
    }

    /// Returns the claims that are newly refused, or no longer.
    mutating func settle() -> Set<Key> {
        defer { touched = [] }
        guard !touched.isEmpty, demand > limitBytes || share != nil else { return [] }
        let new: Int? = fairShare(of: limitBytes, among: namespaces.values.map(\.demand))
            .map(Self.rounded)
        if new != share { touched.formUnion(namespaces.keys) }
        share = new
        var turned: Set<Key> = []
        for name in touched {
            let excess: [Key: MemoryClaim] = namespaces[name].map(excess(of:)) ?? [:]
            turned.formUnion(Set(excess.keys).symmetricDifference((refused[name] ?? [:]).keys))
            refused[name] = excess.isEmpty ? nil : excess
            refusedBytes[name] = excess.isEmpty ? nil : excess.values.reduce(0) { $0 + $1.bytes }
        }
        assert(admittedBytes <= limitBytes)
        return turned
    }

    /// Keeps six bits, so that a small change in one namespace rarely moves the others' shares.
    private static func rounded(_ share: Int) -> Int {
        let shift: Int = max(0, Int.bitWidth - share.leadingZeroBitCount - 6)
        return (share >> shift) << shift
    }

    private func excess(of namespace: Namespace) -> [Key: MemoryClaim] {
        guard var room = share, namespace.demand > room else { return [:] }
        var all: [(key: Key, claim: MemoryClaim)] = namespace.claims.flatMap { account, claims in
            claims.map { (Key(account: account, object: $0.key), $0.value) }
        }
        all.sort {
            ($0.claim.createdSeconds, $0.key.object, $0.key.account)
                < ($1.claim.createdSeconds, $1.key.object, $1.key.account)
        }
        var excess: [Key: MemoryClaim] = [:]
        for (key, claim) in all {
            if claim.bytes <= room { room -= claim.bytes } else { excess[key] = claim }
        }
        return excess
    }
}
