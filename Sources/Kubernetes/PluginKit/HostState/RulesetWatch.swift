import Basics
import Host

/// Tells whether any nftables rule of this network namespace may have changed, which costs far
/// less than running `nft` or `iptables` to look.
public struct RulesetWatch: Sendable {
    private static let skipsMax: Int = 11

    private var generation: Bytes?
    private var skips: Int = 0

    public init() {}

    /// False only if nothing has changed since the last call. Every twelfth call is true, as is
    /// each on a host with legacy iptables, whose changes the kernel does not count.
    public mutating func isDue() -> Bool {
        let current: Bytes? = Self.currentGeneration()
        let isSame: Bool = current != nil && current == generation && skips < Self.skipsMax
        generation = current
        skips = isSame ? skips + 1 : 0
        return !isSame
    }

    private static func currentGeneration() -> Bytes? {
        let legacy: [String] = ["ip", "ip6"].compactMap {
            Files.kernelText("/proc/net/\($0)_tables_names")
        }
        // NFT_MSG_GETGEN. The first attribute of the answer is the generation.
        guard legacy.allSatisfy(\.isEmpty),
            let answer = Netlink.ask(.netfilter, type: 10 << 8 | 16, isDump: false, [0, 0, 0, 0])?
                .first,
            answer.count >= 12, answer[6] == 1
        else { return nil }
        return Bytes(answer[8..<12])
    }
}
