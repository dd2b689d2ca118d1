import Basics

extension ReplicaDirectory {
    /// Before the identity, without which the file does not count.
    public func writeFounders(_ members: ClusterMembers) throws(ReplicaFailure) {
        try write(members, to: founders)
    }

    func readFounders() throws(ReplicaFailure) -> ClusterMembers {
        guard let members = try readMembers(founders) else {
            throw ReplicaFailure(.corrupt, "\(founders) is missing")
        }
        return members
    }

    /// The members as they were stored at the first call on this directory, which records them.
    func firstAddresses(orElse current: ClusterMembers) throws(ReplicaFailure) -> ClusterMembers {
        if let members = try readMembers(addresses) { return members }
        try write(current, to: addresses)
        return current
    }

    private func write(_ members: ClusterMembers, to file: String) throws(ReplicaFailure) {
        let blob = members.encoded()
        var writer = ByteWriter(reserving: blob.count + 4)
        writer.writeLittleEndian(CRC32C.checksum(blob))
        writer.write(blob)
        try FileSystem.replace(file, writer.bytes)
        try FileSystem.syncDirectory(path)
    }

    private func readMembers(_ file: String) throws(ReplicaFailure) -> ClusterMembers? {
        guard let bytes = try FileSystem.read(file) else { return nil }
        do throws(DecodingFailure) {
            var reader = ByteReader(bytes)
            let checksum: UInt32 = try reader.readLittleEndian("members checksum")
            let blob = try reader.read("members", count: reader.remaining)
            guard checksum == CRC32C.checksum(blob) else {
                throw reader.failure("members", "checksum does not match")
            }
            return try ClusterMembers(decoding: blob)
        } catch {
            throw ReplicaFailure(.corrupt, "\(file) is damaged: \(error)")
        }
    }
}
