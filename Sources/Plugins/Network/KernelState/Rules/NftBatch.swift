import Basics
import HostState

/// The objects of nf_tables' netlink interface. `linux/netfilter/nf_tables.h` has their attributes.
package enum NftMessage: UInt16, Sendable {
    case table = 0
    case chain = 3
    case rule = 6
    case set = 9
    case elements = 12
    case generation = 15

    var new: UInt16 { 10 << 8 | rawValue }
    var get: UInt16 { new + 1 }
    var delete: UInt16 { new + 2 }

    /// The number of the last transaction in this network namespace.
    static func currentGeneration() -> UInt32? {
        var number: Int?
        try? NetlinkSocket(.netfilter).ask(generation.get, isDump: false, [0, 0, 0, 0]) { _, body in
            number = Attributes(body.dropFirst(4)).bigEndian(1)
        }
        return number.map { UInt32(truncatingIfNeeded: $0) }
    }
}

/// One nftables transaction that this process sends by itself.
struct NftBatch: Sendable, Equatable {
    private var messages: Bytes = []

    mutating func add(_ kind: NftMessage, to table: TableName, _ attributes: [Bytes] = []) {
        // NLM_F_CREATE and NLM_F_APPEND
        let flags: UInt16 = kind == .rule ? 0xc00 : 0x400
        messages += NetlinkSocket.message(
            kind.new, flags: flags, attributes.reduce(table.header, +))
    }

    /// Adding the table first lets this succeed when it does not exist.
    mutating func delete(_ table: TableName) {
        add(.table, to: table)
        messages += NetlinkSocket.message(NftMessage.table.delete, table.header)
    }

    /// The kernel has carried out all of it or nothing when this returns. It answers only errors.
    func commit(on socket: NetlinkSocket) throws {
        // NFNL_MSG_BATCH_BEGIN and NFNL_MSG_BATCH_END
        let marks: [Bytes] = [16, 17].map { NetlinkSocket.message($0, [0, 0, 0, 10]) }
        try socket.send(marks[0] + messages + marks[1])
        try socket.receive { _, _ in }
    }
}
