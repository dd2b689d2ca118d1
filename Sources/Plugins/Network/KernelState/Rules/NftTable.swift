import Host
import HostState

/// An nftables table that this process writes, and what it should hold. It has one user.
///
/// Only `nft` knows how it encodes a rule. So the wanted content is read back from the kernel, at
/// a time when the ledger shows that no other program has touched the table since it was written.
package actor NftTable {
    private enum Source: Equatable {
        case script([String])
        case batch(NftBatch)
    }

    private static let pollsPerAudit: Int = 12

    package nonisolated let name: TableName
    private let kernel: KernelReconciler
    /// The ledger's version at which the table was right. Nil while it needs to be replaced.
    private var version: Int?
    /// Nil from a write until the table has been quiet for a whole poll.
    private var wanted: TableContent?
    /// What `hold` wrote last.
    private var source: Source?
    private var quietPolls: Int = 0
    private var auditedGeneration: UInt32?
    /// Changes with each write.
    private(set) var writes: Int = 0

    package init(_ name: TableName, kernel: KernelReconciler) {
        self.name = name
        self.kernel = kernel
    }

    /// Runs an `nft` script that deletes the table and makes it anew.
    package func replace(_ script: [String]) async throws(KernelError) {
        try await replace(.script(script))
    }

    /// Runs an `nft` script that changes some of the table. A failure leaves it as it was.
    package func update(_ script: [String]) async throws(KernelError) {
        if !script.isEmpty { try await write(.script(script)) }
    }

    /// Replaces the table unless it still holds what this script makes. Nil removes it.
    package func hold(_ script: [String]?, isPoll: Bool) async throws(KernelError) {
        try await hold(source: script.map(Source.script), isPoll: isPoll)
    }

    func hold(batch: NftBatch?, isPoll: Bool) async throws(KernelError) {
        try await hold(source: batch.map(Source.batch), isPoll: isPoll)
    }

    /// Succeeds also if there is no table.
    package func remove() async throws(KernelError) {
        (version, wanted) = (nil, nil)
        guard try name.exists() else { return }
        try await kernel.rules.write([name]) { [name] in try await onThread { try name.remove() } }
    }

    /// Whether the table holds what was written. Once false, it stays so until `replace`.
    package func isIntact(isPoll: Bool = false) async -> Bool {
        guard let known = version else { return false }
        let current: Int = kernel.rules.version(of: name)
        if current != known {
            guard let wanted, let actual = await read() else { return lose("it") }
            if let part = actual.difference(from: wanted) { return lose(part) }
            version = current
        } else if isPoll {
            quietPolls += 1
            // Reading a large table must not hold up the next write.
            if quietPolls % Self.pollsPerAudit == 2 { Task { [writes] in await audit(writes) } }
        }
        return true
    }

    /// Learns the wanted content, or looks for a change that no event has reported.
    private func audit(_ writesBefore: Int) async {
        let generation: UInt32? = NftMessage.currentGeneration()
        guard wanted == nil || generation != auditedGeneration, let actual = await read(),
            writes == writesBefore, version == kernel.rules.version(of: name)
        else { return }
        auditedGeneration = generation
        if let part = wanted.flatMap(actual.difference) { _ = lose(part) } else { wanted = actual }
    }

    private func read() async -> TableContent? {
        try? await onThread { [name] in try TableDump.read(name).content }
    }

    private func lose(_ part: String) -> Bool {
        kernel.noteRepair("rewriting the table \(name): another program has changed \(part)")
        version = nil
        return false
    }

    private func hold(source new: Source?, isPoll: Bool) async throws(KernelError) {
        guard let new else { return try await remove() }
        if await isIntact(isPoll: isPoll), source == new { return }
        try await replace(new)
        source = new
    }

    private func replace(_ source: Source) async throws(KernelError) {
        let before: Int = kernel.rules.version(of: name)
        try await write(source)
        version = before
    }

    private func write(_ source: Source) async throws(KernelError) {
        (wanted, quietPolls, writes) = (nil, 0, writes + 1)
        try await kernel.rules.write([name]) {
            switch source {
            case .script(let lines):
                try await NetworkTool("nft", package: "nftables").run(["-f", "-"], input: lines)
            case .batch(let batch):
                try await onThread { try batch.commit(on: try NetlinkSocket(.netfilter)) }
            }
        }
    }
}
