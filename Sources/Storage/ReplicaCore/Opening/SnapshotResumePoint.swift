public import Basics
public import Keyspace

/// How much of which snapshot the receiver has; index 0 and offset 0 for nothing.
/// docs/internals/formats/peer-protocol.md.
public struct SnapshotResumePoint: Sendable, Hashable {
    public var identity: SnapshotFile.Identity
    public var offset: UInt64

    public static let nothing = SnapshotResumePoint(
        identity: SnapshotFile.Identity(index: 0, headerChecksum: 0), offset: 0)

    public init(identity: SnapshotFile.Identity, offset: UInt64) {
        self.identity = identity
        self.offset = offset
    }

    /// Where a sender starts in a file of so many bytes, for a receiver at this point.
    public func continued(in file: SnapshotFile.Identity, bytes: UInt64) -> SnapshotResumePoint {
        SnapshotResumePoint(identity: file, offset: file == identity ? min(offset, bytes) : 0)
    }

    public func encoded() -> Bytes {
        var writer = ByteWriter(reserving: 20)
        writer.writeLittleEndian(identity.index)
        writer.writeLittleEndian(identity.headerChecksum)
        writer.writeLittleEndian(offset)
        return writer.bytes
    }

    public init(decoding bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        let index: UInt64 = try reader.readLittleEndian("snapshot index")
        let checksum: UInt32 = try reader.readLittleEndian("snapshot header checksum")
        offset = try reader.readLittleEndian("snapshot offset")
        try reader.expectEnd("resume point")
        identity = SnapshotFile.Identity(index: index, headerChecksum: checksum)
    }
}
