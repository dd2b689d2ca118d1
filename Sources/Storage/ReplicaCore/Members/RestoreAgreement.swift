public import Basics

/// Members that were restored from one file agree on a random cluster id before they first start.
///
/// An id that followed from the file would be the same after a second restore of it. A member that
/// is left from the first restore would then be elected for its longer log, and undo the second.
///
/// This is single-decree Paxos, in which each member publishes a `Record` and polls the others'.
/// A majority is enough. A member that comes later takes the id with which a majority runs.
public struct RestoreAgreement: Sendable {
    /// What a member has promised. It must be durable before another member sees it.
    public struct Record: Sendable, Hashable {
        /// The highest ballot that it has seen. A ballot belongs to one member; 0 is none.
        var promised: UInt64 = 0
        /// The ballot in which it accepted `clusterID`.
        var accepted: UInt64 = 0
        var clusterID: UInt64 = 0

        /// The `accepted` of an id that is known to be agreed.
        fileprivate static let agreed: UInt64 = .max

        public init() {}

        public var agreedID: UInt64? { accepted == Self.agreed ? clusterID : nil }

        public func encoded() -> Bytes {
            var writer = ByteWriter()
            for number in [promised, accepted, clusterID] { writer.writeLittleEndian(number) }
            return writer.bytes
        }

        public init(decoding bytes: Bytes) throws(DecodingFailure) {
            var reader = ByteReader(bytes)
            promised = try reader.readLittleEndian("promised ballot")
            accepted = try reader.readLittleEndian("accepted ballot")
            clusterID = try reader.readLittleEndian("cluster id")
            try reader.expectEnd("restore record")
            guard promised < 1 << 62 else { throw reader.failure("promised ballot", "too large") }
        }
    }

    private let restoreID: UInt64
    private let own: UInt64
    private let members: [UInt64]
    public private(set) var record: Record
    /// The members that answered last as those of a store from another file, or from none.
    public private(set) var foreign: [UInt64] = []

    /// - Parameter restoreID: follows from the file and the members, so all of them have it.
    public init(restoreID: UInt64, own: UInt64, members: [UInt64], record: Record) {
        (self.restoreID, self.own, self.members) = (restoreID, own, members.sorted())
        self.record = record
    }

    private var majority: Int { members.count / 2 + 1 }

    /// Whether the members that are not `foreign` are too few to agree.
    public var isOutnumbered: Bool { members.count - foreign.count < majority }

    /// The upper half of every id that a restore of this file can get.
    private var origin: UInt64 { (restoreID >> 32 ^ restoreID) & 0xffff_ffff }

    /// Takes the answers of one round, by member.
    public mutating func step(_ answers: [UInt64: PeerStanding], random: UInt32) {
        guard record.agreedID == nil else { return }
        var records: [UInt64: Record] = [:]
        var running: [UInt64: Int] = [:]
        foreign = []
        for member in members where member != own {
            guard let answer = answers[member] else { continue }
            if answer.clusterID == restoreID, let other = try? Record(decoding: answer.offer) {
                records[member] = other
            } else if answer.phase == .member, answer.clusterID >> 32 == origin {
                running[answer.clusterID, default: 0] += 1
            } else if answer.phase == .member {
                foreign.append(member)
            }
        }
        // One that runs with an id of which nothing is known here may be left from another restore.
        let known: UInt64? =
            running.first { $0.value >= majority }?.key
            ?? running.keys.first { $0 == record.clusterID }
            ?? records.values.lazy.compactMap(\.agreedID).first
        if let known { return agree(on: known) }
        advance(records, proposing: origin << 32 | UInt64(max(1, random)))
        let accepting: Int = 1 + records.values.count { $0.accepted == record.accepted }
        if record.accepted != 0, accepting >= majority { agree(on: record.clusterID) }
    }

    private mutating func advance(_ others: [UInt64: Record], proposing id: UInt64) {
        let count = UInt64(members.count)
        record.promised = others.values.reduce(record.promised) { max($0, $1.promised) }
        let ballot: UInt64 = record.promised
        let owner: UInt64? = ballot == 0 ? nil : members[Int(ballot % count)]
        if ballot != 0, let ahead = others.values.first(where: { $0.accepted == ballot }) {
            (record.accepted, record.clusterID) = (ballot, ahead.clusterID)
        }
        if owner == own {
            let promising: [Record] = [record] + others.values.filter { $0.promised == ballot }
            guard promising.count >= majority,
                let newest: Record = promising.max(by: { $0.accepted < $1.accepted })
            else { return }
            (record.accepted, record.clusterID) = (
                ballot, newest.accepted == 0 ? id : newest.clusterID
            )
        } else if owner.flatMap({ others[$0] }) == nil, others.count + 1 >= majority,
            others.keys.allSatisfy({ $0 > own }), let place: Int = members.firstIndex(of: own)
        {
            record.promised = (ballot / count + 1) * count + UInt64(place)
        }
    }

    private mutating func agree(on id: UInt64) {
        (record.accepted, record.clusterID) = (Record.agreed, id)
    }
}
