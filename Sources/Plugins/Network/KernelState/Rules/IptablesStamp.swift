import Basics
import Glibc
import Host
import HostState
package import Kinds

/// Changes whenever some tables of iptables may have, so that an idle host need not list them.
package struct IptablesStamp: Sendable, Equatable {
    private let versions: [Int]
    /// Of the legacy tables, whose changes the kernel does not report.
    private var digests: [Int]

    /// Takes the legacy tables from `last`, unless this is a poll.
    package init(
        _ tables: [String], _ family: IPFamily, kernel: KernelReconciler, last: IptablesStamp?,
        isPoll: Bool
    ) {
        versions = tables.map { kernel.rules.version(of: TableName(family, $0)) }
        if let last, !isPoll {
            digests = last.digests
            return
        }
        // Asking for a table that is not listed would create it.
        let listed: [Substring]? = Files.kernelText("/proc/net/\(family.nft)_tables_names")?
            .split(separator: "\n")
        digests = tables.filter { listed?.contains($0[...]) == true }.map {
            // A table that cannot be read counts as changed.
            Self.legacyDigest($0, family) ?? .random(in: .min ... .max)
        }
    }

    /// The stamp to keep after a write. The next poll then differs if there is a legacy table, even
    /// if another program has put back just what it held before.
    package var withoutLegacyTables: IptablesStamp {
        var stamp: IptablesStamp = self
        stamp.digests = []
        return stamp
    }

    private static func legacyDigest(_ table: String, _ family: IPFamily) -> Int? {
        let kind = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        let descriptor: Int32 = socket(family == .ipv4 ? AF_INET : AF_INET6, kind, 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        func get(_ option: Int32, _ rest: Bytes) -> Bytes? {
            var value = Bytes(table.utf8) + Bytes(repeating: 0, count: 32 - table.utf8.count) + rest
            var length = socklen_t(value.count)
            let level = Int32(family == .ipv4 ? IPPROTO_IP : IPPROTO_IPV6)
            return unsafe getsockopt(descriptor, level, option, &value, &length) == 0 ? value : nil
        }
        // IPT_SO_GET_INFO ends with the size, and IPT_SO_GET_ENTRIES has the rules from byte 40 on.
        guard let size = get(64, Bytes(repeating: 0, count: 52))?[...].number(at: 80, bytes: 4),
            var rules = get(65, Netlink.bytes(UInt64(size)) + Bytes(repeating: 0, count: size))
        else { return nil }
        // Where a `struct ipt_entry` or `ip6t_entry` has its length and its counters.
        let (length, counters): (Int, Int) = family == .ipv4 ? (90, 96) : (142, 152)
        var start: Int = 40
        while start + counters + 16 <= rules.count {
            for index in start + counters..<start + counters + 16 { rules[index] = 0 }
            start += max(rules[...].number(at: start + length, bytes: 2), counters)
        }
        var hasher = Hasher()
        unsafe rules.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        return hasher.finalize()
    }
}

extension KernelReconciler {
    /// Runs a script for `iptables-restore --noflush`, which then counts as this process's change.
    package func restoreIptables(_ script: [String], _ family: IPFamily) async throws(KernelError) {
        guard !script.isEmpty else { return }
        let restore = try NetworkTool(family.iptables + "-restore", package: "iptables")
        let tables: [TableName] = script.filter { $0.hasPrefix("*") }
            .map { TableName(family, String($0.dropFirst())) }
        try await rules.write(tables) {
            try await restore.run(NetworkTool.lockWait + ["--noflush"], input: script)
        }
    }
}
