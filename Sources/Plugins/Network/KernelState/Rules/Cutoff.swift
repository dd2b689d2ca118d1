package import Basics
import HostState
package import Kinds
import PluginParameters

/// A table that drops the packets of some pods. It needs no program, and outlives the process.
package struct Cutoff: Sendable {
    private typealias Rule = [Bytes]

    private let family: IPFamily
    private let table: NftTable
    private let isOnBridges: Bool

    /// With `isOnBridges` it covers only the packets between ports of one bridge, which the other
    /// tables do not see without br_netfilter.
    package init(_ family: IPFamily, name: String, isOnBridges: Bool, kernel: KernelReconciler) {
        self.family = family
        self.isOnBridges = isOnBridges
        let bridged = TableName(family: .bridge, "\(name)-\(family.nft)")
        table = NftTable(isOnBridges ? bridged : TableName(family, name), kernel: kernel)
    }

    /// Drops what goes to `targets` or comes from `sources`. Without either it removes the table.
    /// Established connections and the host's probes pass, if the kernel can tell them.
    package func hold(targets: Set<IPAddress>, sources: Set<IPAddress>, isPoll: Bool)
        async throws(KernelError)
    {
        guard !targets.isEmpty || !sources.isEmpty else { return try await table.remove() }
        let from: [Rule] = sources.sorted().map { address(isSource: true, $0.bytes) + Self.drop }
        let to: [Rule] = targets.sorted().map { address(isSource: false, $0.bytes) + Self.drop }
        guard !isOnBridges else {
            let type: Rule = Self.meta(.etherType, family == .ipv4 ? [8, 0] : [0x86, 0xdd])
            let rules: [Rule] = (from + to).map { type + $0 }
            return try await table.hold(batch: batch([.forward: rules]), isPoll: isPoll)
        }
        func chains(_ first: [Rule]) -> NftBatch {
            batch([.input: first + from, .postrouting: first + linkLocalRules + from + to])
        }
        do { try await table.hold(batch: chains(exemptions), isPoll: isPoll) } catch {
            try await table.hold(batch: chains([]), isPoll: isPoll)
        }
    }

    /// The ingress proxy is no exception: it sends with a hop limit of 255.
    private var exemptions: [Rule] {
        // The states "established" and "related".
        var matches: [Rule] = [2, 4].map { (state: UInt32) in
            [Self.expression("ct", [1, 0]), Self.compare(Netlink.bytes(state))]
        }
        // The hop limit is not 255, and the type of the source address is RTN_LOCAL.
        matches.append([
            Self.expression("payload", [1, 1, family == .ipv4 ? 8 : 7, 1]),
            Self.compare([255], isEqual: false),
            Self.expression("fib", [1, 3, 1]), Self.compare(Netlink.bytes(UInt32(2))),
        ])
        // Neighbour solicitations and advertisements.
        for type: UInt8 in [135, 136] where family == .ipv6 {
            let message: Rule = [Self.expression("payload", [1, 2, 0, 1]), Self.compare([type])]
            matches.append(Self.meta(.transport, [58]) + message)
        }
        return matches.map { $0 + Self.verdict(1) }
    }

    /// A pod's link-local address is not known, so no pod may use one.
    private var linkLocalRules: [Rule] {
        guard family == .ipv6 else { return [] }
        let bridges: Rule = Self.meta(.outputName, Bytes(NetworkConstants.interfacePrefix.utf8))
        return [true, false].map { bridges + address(isSource: $0, [0xfe, 0x80]) + Self.drop }
    }

    // MARK: The kernel's encoding

    private enum Hook: Int {
        case input = 1
        case forward = 2
        case postrouting = 4
    }

    private enum MetaKey: Int {
        case etherType = 1
        case outputName = 7
        case transport = 16
    }

    private static let drop: Rule = verdict(0)

    private func batch(_ chains: KeyValuePairs<Hook, [Rule]>) -> NftBatch {
        var batch = NftBatch()
        batch.delete(table.name)
        batch.add(.table, to: table.name)
        for (hook, rules) in chains {
            let place: Bytes = Attributes.encode(4, nesting: Self.numbered([hook.rawValue, 0]))
            batch.add(.chain, to: table.name, [Attributes.encode(3, text: "\(hook)"), place])
            for rule in rules {
                let body: Bytes = Attributes.encode(4, nesting: rule)
                batch.add(.rule, to: table.name, [Attributes.encode(2, text: "\(hook)"), body])
            }
        }
        return batch
    }

    private func address(isSource: Bool, _ prefix: Bytes) -> Rule {
        let (source, target): (Int, Int) = family == .ipv4 ? (12, 16) : (8, 24)
        let load: Bytes = Self.expression(
            "payload", [1, 1, isSource ? source : target, prefix.count])
        return [load, Self.compare(prefix)]
    }

    private static func meta(_ key: MetaKey, _ value: Bytes) -> Rule {
        [expression("meta", [1, key.rawValue]), compare(value)]
    }

    private static func compare(_ value: Bytes, isEqual: Bool = true) -> Bytes {
        expression("cmp", [1, isEqual ? 0 : 1], data: Attributes.encode(1, value))
    }

    private static func verdict(_ code: Int) -> Rule {
        [expression("immediate", [0], data: Attributes.encode(2, nesting: numbered([code])))]
    }

    /// `fields` are its attributes from the first on, which is always a register. `data` follows.
    private static func expression(_ name: String, _ fields: [Int], data: Bytes? = nil) -> Bytes {
        var inner: [Bytes] = numbered(fields)
        if let data { inner.append(Attributes.encode(UInt16(fields.count + 1), nesting: [data])) }
        return Attributes.encode(
            1, nesting: [Attributes.encode(1, text: name), Attributes.encode(2, nesting: inner)])
    }

    private static func numbered(_ values: [Int]) -> [Bytes] {
        values.enumerated().map { Attributes.encode(UInt16($0 + 1), bigEndian: $1) }
    }
}
