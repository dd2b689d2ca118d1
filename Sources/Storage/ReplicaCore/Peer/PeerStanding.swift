public import Basics

/// What a member says of itself to another one that asks, before that one begins:
/// docs/internals/formats/peer-protocol.md.
public struct PeerStanding: Sendable, Hashable {
    public enum Phase: UInt8, Sendable {
        /// One of those that the cluster begins with. It has promised nothing yet: no vote, and
        /// no entry.
        case new = 0
        /// A member of a cluster that has begun.
        case member = 1
        /// It has no id, and waits for one.
        case waiting = 2
    }

    public var clusterID: UInt64
    /// 0 while it waits.
    public var memberID: UInt64
    public var phase: Phase
    /// Of a new member that brings data: its report, or the piece that was asked for.
    public var offer: Bytes = []

    public init(clusterID: UInt64, memberID: UInt64, phase: Phase) {
        self.clusterID = clusterID
        self.memberID = memberID
        self.phase = phase
    }

    public func encoded() -> Bytes {
        var writer = ByteWriter(reserving: 17)
        writer.writeLittleEndian(clusterID)
        writer.writeLittleEndian(memberID)
        writer.write(phase.rawValue)
        writer.write(offer)
        return writer.bytes
    }

    public init(decoding bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        clusterID = try reader.readLittleEndian("cluster id")
        memberID = try reader.readLittleEndian("member id")
        let raw = try reader.readByte("phase")
        guard let phase = Phase(rawValue: raw) else {
            throw reader.failure("phase", "\(raw) is not known here")
        }
        self.phase = phase
        if phase == .new { offer = try reader.read("offer", count: reader.remaining) }
        try reader.expectEnd("standing")
    }
}
