package import Basics
package import EtcdAPI
import ReplicaCore

/// What a member that waits on etcd's data tells the others.
package struct SwapReport: Sendable, Hashable {
    private static let version: UInt8 = 1

    package var stamp: String
    package var end: EtcdDirectory.Position
    /// Of its own data; 0 if that is not converted.
    package var revision: UInt64
    /// The plan that it has on its disk, together with that plan's data.
    package var plan: SwapPlan?

    package init(stamp: String, end: EtcdDirectory.Position, revision: UInt64 = 0) {
        (self.stamp, self.end, self.revision) = (stamp, end, revision)
    }

    package func encoded() -> Bytes {
        var writer = ByteWriter()
        writer.write(Self.version)
        writer.writeCounted(Bytes(stamp.utf8))
        for number in [end.term, end.index, revision] { writer.writeVarint(number) }
        writer.writeCounted(plan?.encoded() ?? [])
        return writer.bytes
    }

    package init(decoding bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        guard try reader.readByte("version") == Self.version else {
            throw reader.failure("version", "it is not known")
        }
        stamp = try reader.readText("stamp")
        end = EtcdDirectory.Position(
            term: try reader.readVarint("term"), index: try reader.readVarint("index"))
        revision = try reader.readVarint("revision")
        let held: Bytes = try reader.readCounted("plan")
        plan = held.isEmpty ? nil : try SwapPlan(decoding: held)
        try reader.expectEnd("report")
    }
}
