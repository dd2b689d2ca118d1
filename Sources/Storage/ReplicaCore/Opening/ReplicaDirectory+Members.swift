import Basics

extension ReplicaDirectory {
    /// Before the identity, without which the file does not count.
    public func writeFounders(_ members: ClusterMembers) throws(ReplicaFailure) {
        try write(members.encoded(), to: founders)
    }

    package func readFounders() throws(ReplicaFailure) -> ClusterMembers {
        guard let members = try readMembers(founders) else {
            throw ReplicaFailure(.corrupt, "\(founders) is missing")
        }
        return members
    }

    /// The members as they were stored at the first call on this directory, which records them,
    /// without those whose stored address has changed since.
    func firstAddresses(orElse current: ClusterMembers) throws(ReplicaFailure) -> ClusterMembers {
        let recorded: ClusterMembers? = try readMembers(addresses)
        let first: ClusterMembers = (recorded ?? current).without(movedIn: current)
        if first != recorded { try write(first.encoded(), to: addresses) }
        return first
    }

    private var membersFile: String { path + "/members" }

    /// Keeps the members outside the keyspace too, for a start that has lost the keyspace.
    func note(_ members: Bytes) throws(ReplicaFailure) {
        let noted: Bytes? = try? read(membersFile, "members") { $0 }
        guard noted != members else { return }
        try write(members, to: membersFile)
        if FileSystem.exists(addresses), let current: ClusterMembers = notedMembers {
            _ = try firstAddresses(orElse: current)
        }
    }

    /// The members that were noted last; nil if that is not known.
    var notedMembers: ClusterMembers? { try? readMembers(membersFile) }

    private var versionFile: String { path + "/cluster-version" }

    /// The version is durable when this returns.
    public func store(_ version: ClusterVersion) throws(ReplicaFailure) {
        var writer = ByteWriter()
        writer.writeLittleEndian(version.rawValue)
        try write(writer.bytes, to: versionFile)
    }

    /// A file that cannot be read is reported and keeps no replica down: the others have copies.
    func readVersion(_ notice: (String) -> Void) -> ClusterVersion {
        do throws(ReplicaFailure) {
            return try read(versionFile, "version") { blob throws(DecodingFailure) in
                var reader = ByteReader(blob)
                return ClusterVersion(rawValue: try reader.readLittleEndian("version"))
            } ?? .initial
        } catch {
            notice("\(error); the cluster's version is taken from its members again")
            return .unknown
        }
    }

    func write(_ blob: Bytes, to file: String) throws(ReplicaFailure) {
        var writer = ByteWriter(reserving: blob.count + 4)
        writer.writeLittleEndian(CRC32C.checksum(blob))
        writer.write(blob)
        try FileSystem.replace(file, writer.bytes)
        try FileSystem.syncDirectory(path)
    }

    private func readMembers(_ file: String) throws(ReplicaFailure) -> ClusterMembers? {
        try read(file, "members", ClusterMembers.init(decoding:))
    }

    func read<Value>(
        _ file: String, _ field: String, _ decode: (Bytes) throws(DecodingFailure) -> Value
    ) throws(ReplicaFailure) -> Value? {
        guard let bytes = try FileSystem.read(file) else { return nil }
        do throws(DecodingFailure) {
            var reader = ByteReader(bytes)
            let checksum: UInt32 = try reader.readLittleEndian("\(field) checksum")
            let blob = try reader.read(field, count: reader.remaining)
            guard checksum == CRC32C.checksum(blob) else {
                throw reader.failure(field, "checksum does not match")
            }
            return try decode(blob)
        } catch {
            throw ReplicaFailure(.corrupt, "\(file) is damaged: \(error)")
        }
    }
}
