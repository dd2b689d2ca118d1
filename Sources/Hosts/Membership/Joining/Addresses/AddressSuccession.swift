package import Basics

/// Chooses the address that replaces one which the host has lost. Pure.
///
/// An interface may also carry the virtual IP of a program such as keepalived or kube-vip. That can
/// move to another machine at any time, so the host never takes it.
package struct AddressSuccession: Sendable {
    package struct Candidate: Sendable {
        let address: IPAddress
        let prefixLength: Int64
        /// Whether it has a limited lifetime, as a DHCP lease does.
        let isDynamic: Bool

        package init(_ address: IPAddress, prefixLength: Int64, isDynamic: Bool) {
            (self.address, self.prefixLength, self.isDynamic) = (address, prefixLength, isDynamic)
        }
    }

    /// A DHCP client may add the new lease just before it removes the old one.
    private static let overlapMilliseconds: UInt64 = 3_000

    /// Of the host's own address, if it is known.
    var prefixLength: Int64?
    /// The addresses that the interface has had beside the host's own.
    private var others: Set<IPAddress>
    /// The host's former address, which is back as a static one. Either it or the present address
    /// may be a virtual IP, so the host takes it only when nothing else is left.
    package var fallback: IPAddress?
    private var firstSeen: [IPAddress: MonotonicTime] = [:]

    package init(prefixLength: Int64?, others: [IPAddress]) {
        (self.prefixLength, self.others) = (prefixLength, Set(others))
    }

    /// Call it regularly while the host has its own address, with all that it has besides.
    /// Returns those that are ruled out from now on.
    @discardableResult
    package mutating func observe(others present: Set<IPAddress>, now: MonotonicTime) -> Set<
        IPAddress
    > {
        let before: Set<IPAddress> = others
        firstSeen = Dictionary(uniqueKeysWithValues: present.map { ($0, firstSeen[$0] ?? now) })
        for (address, since) in firstSeen
        where now.milliseconds(since: since) >= Self.overlapMilliseconds {
            others.insert(address)
        }
        return others.subtracting(before)
    }

    /// Whether the host leaves its `current` address for its former one, which is back. It does
    /// that only for a lease, because a static address may be back as a virtual IP.
    package mutating func returns(to former: Candidate, from current: Candidate?) -> Bool {
        // A lease that the host holds is certainly its own.
        if !former.isDynamic, current?.isDynamic != true { fallback = former.address }
        return former.isDynamic
    }

    /// Prefers a lease. Nil if all candidates may be virtual IPs.
    package func successor(among candidates: [Candidate]) -> IPAddress? {
        let fit: [Candidate] = candidates.filter { one in
            // Some clouds give each machine a /32.
            let allowsSingle: Bool = prefixLength.map { $0 == 32 } ?? one.isDynamic
            return !others.contains(one.address) && (one.prefixLength < 32 || allowsSingle)
        }
        let kept: Candidate? = candidates.first { $0.address == fallback }
        return (fit.first(where: \.isDynamic) ?? fit.first ?? kept)?.address
    }
}
