import Basics
import HostState

/// What the kernel holds in one table, read over netlink.
struct TableDump: Sendable {
    /// NFT_SET_EVAL marks a set that packets fill, as for session affinity.
    private static let dynamicFlag: Int = 0x20

    private(set) var content: TableContent = TableContent()
    /// Empty without `bytesMax`.
    private(set) var objects: [TableContent.Object] = []
    private var bytesLeft: Int?

    /// Reads until two dumps agree, because one can miss the elements of a set that the kernel is
    /// resizing. Throws if the table is missing, or its objects exceed `bytesMax`. Blocking.
    static func read(_ table: TableName, keepingUpTo bytesMax: Int? = nil) throws -> TableDump {
        var last: TableContent?
        for _ in 0..<5 {
            let dump = try TableDump(table, bytesMax: bytesMax)
            if dump.content == last { return dump }
            last = dump.content
        }
        throw KernelError("the table keeps changing")
    }

    private init(_ table: TableName, bytesMax: Int?) throws {
        bytesLeft = bytesMax
        let socket = try NetlinkSocket(.netfilter)
        var sets: [String] = []
        // Each kind with the attribute that has its name, and those that make up its meaning.
        let kinds: [(NftMessage, UInt16, Set<UInt16>)] = [
            (.table, 1, [2]), (.chain, 3, [3, 4, 5, 7]), (.set, 2, [2, 3, 4, 5, 6, 7, 9, 11, 13]),
            (.rule, 2, [2, 4]),
        ]
        for (kind, naming, kept) in kinds {
            try socket.ask(kind.get, isDump: kind != .table, table.header) { _, body in
                let attributes = Attributes(body.dropFirst(4))
                guard attributes.text(1) == table.name, let name = attributes.text(naming) else {
                    return
                }
                var bytes: Bytes = []
                for (type, value) in attributes where kept.contains(type) {
                    bytes += Attributes.encode(type, Bytes(value))
                }
                try add(TableContent.Object(kind, name, bytes))
                if kind == .set, (attributes.bigEndian(3) ?? 0) & Self.dynamicFlag == 0 {
                    sets.append(name)
                }
            }
        }
        for name in sets {
            let request: Bytes = table.header + Attributes.encode(2, text: name)
            try socket.ask(NftMessage.elements.get, request) { _, body in
                for (_, value) in Attributes(body.dropFirst(4)).nested(3) {
                    try add(TableContent.Object(.elements, name, Bytes(value)))
                }
            }
        }
    }

    private mutating func add(_ object: TableContent.Object) throws {
        content.add(object)
        guard let left = bytesLeft else { return }
        // The headers of a message that makes the object again take about this much.
        let cost: Int = object.bytes.count + 128
        guard cost <= left else { throw KernelError("the table is too large") }
        bytesLeft = left - cost
        objects.append(object)
    }
}
