package import Basics

/// The record of the host that was given a pod range.
package struct PodRangeClaim: Sendable {
    let host: String
    let revision: Int64

    package init(host: String, revision: Int64) { (self.host, self.revision) = (host, revision) }
}

/// Who has which pod range.
package protocol PodRangeRecords: Sendable {
    func claim(on range: IPNetwork) async throws -> PodRangeClaim?
    func allClaims() async throws -> [IPNetwork: PodRangeClaim]
    /// Whether a Node's range overlaps this one.
    func isUsed(_ range: IPNetwork) async throws -> Bool
}

/// Chooses the /24 for a joining host. It continues after its previous choice, so a join usually
/// reads one claim, and hosts that join at once get different ranges.
package final class PodRangeFinder: Sendable {
    /// How many ranges that other servers have given away are skipped before all claims are read.
    private static let probesMax: Int = 8

    private let clusterRange: IPNetwork
    /// The number of the next range to try; nil to search from the start.
    private let next: Locked<Int?> = Locked(nil)

    package init(clusterRange: IPNetwork) { self.clusterRange = clusterRange }

    /// For when a range has become free.
    package func rewind() { next.withLock { $0 = nil } }

    /// Prefers the range that the host has, then an unclaimed one. The claim of a deleted Node is
    /// the last resort, because its host may still be running. Nil if Nodes use all ranges.
    ///
    /// - Parameter isKnown: Whether the name is registered, and so may have a claim.
    /// - Returns: Also the revision of the range's claim, or 0.
    package func choose(
        for host: String, having own: IPNetwork?, isKnown: Bool, in records: some PodRangeRecords
    ) async throws -> (range: IPNetwork, revision: Int64)? {
        if let own, own.prefixLength == 24, own != range(0), clusterRange.contains(own.base) {
            let claim: PodRangeClaim? = try await records.claim(on: own)
            if claim?.host ?? host == host, try await !records.isUsed(own) {
                return (own, claim?.revision ?? 0)
            }
        }
        for _ in 0..<(isKnown ? 0 : Self.probesMax) {
            guard let range: IPNetwork = takeNext() else { break }
            if try await records.claim(on: range) == nil, try await !records.isUsed(range) {
                return (range, 0)
            }
        }
        let claims: [IPNetwork: PodRangeClaim] = try await records.allClaims()
        for takesClaimed in [false, true] {
            // The first /24 holds the address of DNS and the API relay.
            for number in 1... {
                guard let range: IPNetwork = range(number) else { break }
                guard takesClaimed || claims[range]?.host ?? host == host,
                    try await !records.isUsed(range)
                else { continue }
                next.withLock { $0 = max($0 ?? 0, number + 1) }
                return (range, claims[range]?.revision ?? 0)
            }
        }
        return nil
    }

    private func takeNext() -> IPNetwork? {
        let number: Int? = next.withLock { number in
            defer { number? += 1 }
            return number
        }
        return number.flatMap(range)
    }

    private func range(_ number: Int) -> IPNetwork? {
        guard UInt128(number) <= clusterRange.hostMask >> 8 else { return nil }
        return clusterRange.address(at: UInt128(number) << 8).flatMap {
            IPNetwork($0, prefixLength: 24)
        }
    }
}
