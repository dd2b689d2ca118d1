import Basics
import Host
import HostState

/// A copy of a filtering table that the kernel lets no other program change or flush.
///
/// It belongs to a socket and ends with this value, whereas the original outlives the process. A
/// packet must pass both.
///
/// The kernel refuses a whole saved ruleset that names the copy. So the name ends in a space, which
/// `nft` prints but does not read back: the file names another table, which ends with that `nft`.
/// JSON keeps the space, and for its sake the name also changes every minute.
package struct HeldCopy: Sendable {
    /// Each change copies the whole table, which must not delay the next one for long.
    private static let bytesMax: Int = 4 << 20
    private static let pollsMax: Int = 12
    /// NFT_TABLE_F_OWNER, from Linux 5.12 on.
    private static let ownerFlag: Int = 2

    private let original: NftTable
    private let kernel: KernelReconciler
    private var held: (name: TableName, socket: NetlinkSocket)?
    /// The original's count of writes at the last attempt.
    private var copiedWrites: Int?
    private var polls: Int = 0

    package init(of original: NftTable, kernel: KernelReconciler) {
        self.original = original
        self.kernel = kernel
    }

    package var exists: Bool { held != nil }

    /// Brings the copy up to date. Returns false, and keeps the old copy, if another program has
    /// changed the original. If it throws, there is no copy.
    package mutating func refresh(isPoll: Bool) async throws(KernelError) -> Bool {
        if isPoll { polls += 1 }
        let writes: Int = await original.writes
        guard writes != copiedWrites || polls >= Self.pollsMax else { return true }
        let source: TableName = original.name
        let version: Int = kernel.rules.version(of: source)
        let dump: Result<TableDump, any Error>? = try? await onThread {
            Result { try TableDump.read(source, keepingUpTo: Self.bytesMax) }
        }
        guard await original.isIntact(), version == kernel.rules.version(of: source) else {
            return false
        }
        (copiedWrites, polls) = (writes, 0)
        let suffix: Bytes = (0..<4).map { _ in UInt8.random(in: .min ... .max) }
        let name = TableName(family: source.family, prefix + suffix.hex + " ")
        let old: (name: TableName, socket: NetlinkSocket)? = held.take()
        do {
            guard let objects = try dump?.get().objects else { throw KernelError("no thread") }
            let socket: NetlinkSocket = try old?.socket ?? NetlinkSocket(.netfilter)
            try await kernel.rules.write([name]) {
                try await onThread {
                    try Self.batch(objects, as: name, replacing: old?.name).commit(on: socket)
                }
            }
            held = (name, socket)
        } catch {
            throw KernelError("the table \(source) is not protected from a flush: \(error)")
        }
        return true
    }

    package mutating func release() { (held, copiedWrites) = (nil, nil) }

    /// Deletes the copies that a saved ruleset has brought back without an owner.
    package func removeStrays() throws(KernelError) {
        for table in try original.name.siblings()
        where table.name.hasPrefix(prefix) && table != held?.name {
            // This fails for one that has an owner, and that one ends with its `nft`.
            try? table.remove()
        }
    }

    private var prefix: String { original.name.name + "-held-" }

    private static func batch(
        _ objects: [TableContent.Object], as name: TableName, replacing old: TableName?
    ) -> NftBatch {
        var batch = NftBatch()
        if let old { batch.delete(old) }
        batch.add(.table, to: name, [Attributes.encode(2, bigEndian: ownerFlag)])
        for chain in objects where chain.kind == .chain {
            batch.add(.chain, to: name, [chain.bytes])
        }
        let elements = Dictionary(grouping: objects.filter { $0.kind == .elements }, by: \.name)
        for (index, set) in objects.enumerated() where set.kind == .set {
            batch.add(.set, to: name, [set.bytes, Attributes.encode(10, bigEndian: index)])
            // The kernel lists the bounds of intervals in descending order, and takes them in
            // ascending order.
            var rest: ArraySlice<Bytes> = elements[set.name, default: []].reversed()
                .map { Attributes.encode(1, nesting: [$0.bytes]) }[...]
            while !rest.isEmpty {
                let list: Bytes = Attributes.encode(3, nesting: Array(rest.prefix(100)))
                batch.add(.elements, to: name, [Attributes.encode(2, text: set.name), list])
                rest = rest.dropFirst(100)
            }
        }
        for rule in objects where rule.kind == .rule { batch.add(.rule, to: name, [rule.bytes]) }
        return batch
    }
}
