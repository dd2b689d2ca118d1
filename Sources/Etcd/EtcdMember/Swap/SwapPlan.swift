package import Basics
package import ReplicaCore

/// What all members begin with: the data and the members of the newest log.
package struct SwapPlan: Sendable, Hashable {
    /// The member whose log that is.
    package var source: UInt64
    package var cluster: ClusterMembers
    /// Of each member's files of etcd when the logs were compared.
    package var stamps: [UInt64: String]
    /// Of the snapshot file.
    package var bytes: UInt64 = 0
    package var hash: UInt64 = 0

    package init(source: UInt64, cluster: ClusterMembers, stamps: [UInt64: String]) {
        (self.source, self.cluster, self.stamps) = (source, cluster, stamps)
    }

    package func encoded() -> Bytes {
        var writer = ByteWriter()
        for number in [source, bytes, hash] { writer.writeVarint(number) }
        writer.writeCounted(cluster.encoded())
        for member in cluster.members { writer.writeCounted(Bytes((stamps[member.id] ?? "").utf8)) }
        return writer.bytes
    }

    package init(decoding encoded: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(encoded)
        source = try reader.readVarint("source")
        bytes = try reader.readVarint("length")
        hash = try reader.readVarint("hash")
        cluster = try ClusterMembers(decoding: try reader.readCounted("members"))
        stamps = [:]
        for member in cluster.members { stamps[member.id] = try reader.readText("stamp") }
        try reader.expectEnd("plan")
    }
}
