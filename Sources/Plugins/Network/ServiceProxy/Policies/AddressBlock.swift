import Basics
import Kinds
import Views

/// Sorted ranges of ports or addresses that neither overlap nor touch.
struct NumberRanges {
    private(set) var ranges: [ClosedRange<UInt128>] = []

    init(_ given: [ClosedRange<UInt128>]) {
        for range in given.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = ranges.last,
                range.lowerBound <= last.upperBound || range.lowerBound - 1 == last.upperBound
            {
                ranges[ranges.count - 1] = last.lowerBound...max(last.upperBound, range.upperBound)
            } else {
                ranges.append(range)
            }
        }
    }

    func contains(_ number: UInt128) -> Bool { ranges.contains { $0.contains(number) } }

    /// As an nftables value; nil if there is no range.
    func text(_ name: (UInt128) -> String) -> String? {
        let items: [String] = ranges.map {
            name($0.lowerBound) + ($0.lowerBound < $0.upperBound ? "-" + name($0.upperBound) : "")
        }
        return items.count > 1 ? "{ \(items.joined(separator: ", ")) }" : items.first
    }
}

/// The `ipBlock` of a NetworkPolicy.
struct AddressBlock {
    private let whole: IPNetwork
    private let holes: [IPNetwork]

    /// Nil for a block that is not of the family or has an exception that is not.
    init?(_ block: NetworkingV1.IPBlock, _ family: IPFamily) {
        holes = block.except.compactMap { IPNetwork($0) }.filter { $0.family == family }
        guard let whole = IPNetwork(block.cidr), whole.family == family,
            holes.count == block.except.count
        else { return nil }
        self.whole = whole
    }

    func contains(_ address: IPAddress) -> Bool {
        whole.contains(address) && !holes.contains { $0.contains(address) }
    }

    /// The addresses that it allows, as numbers.
    var ranges: [ClosedRange<UInt128>] {
        let all: ClosedRange<UInt128> = Self.numbers(whole)
        var parts: [ClosedRange<UInt128>] = []
        var next: UInt128 = all.lowerBound
        for hole in NumberRanges(holes.map(Self.numbers)).ranges where hole.overlaps(all) {
            if next < hole.lowerBound { parts.append(next...hole.lowerBound - 1) }
            guard hole.upperBound < all.upperBound else { return parts }
            next = hole.upperBound + 1
        }
        return parts + [next...all.upperBound]
    }

    /// IPv6 has all eight groups, because nft does not read every short form.
    static func text(_ number: UInt128, _ family: IPFamily) -> String {
        guard family == .ipv6 else { return IPAddress(v4: UInt32(clamping: number)).description }
        return stride(from: 112, through: 0, by: -16).map { (shift: Int) in
            String(UInt16(truncatingIfNeeded: number >> shift), radix: 16)
        }.joined(separator: ":")
    }

    private static func numbers(_ range: IPNetwork) -> ClosedRange<UInt128> {
        range.base.value...range.base.value | range.hostMask
    }
}
