package import Basics

/// Numbers and parts of the snapshot format; docs/internals/formats/snapshot.md.
package enum SnapshotFormat {
    package static let kind = ChunkedFile(
        magic: "MRTLSNAP", versions: 2...4, name: "a snapshot", hashesChecksumsFrom: 4)
    /// The newest that release 0.7 reads.
    static let versionOfOlderPeers: UInt32 = 3

    package enum Table: UInt8 {
        case records = 1
        case leases = 2
    }

    package static func encode(_ header: SnapshotHeader, _ stored: StoredState) -> Bytes {
        var stored = stored
        (stored.hasPacked, stored.replacedBytes) = (false, 0)
        var fields = ByteWriter()
        fields.writeLittleEndian(header.clusterID)
        fields.writeLittleEndian(header.createdMilliseconds)
        fields.writeLittleEndian(header.keys)
        fields.writeCounted(stored.encode())
        fields.writeCounted(header.membership)
        if !header.auth.isEmpty { fields.writeCounted(header.auth) }
        return fields.bytes
    }

    package static func decodeFields(
        _ fields: Bytes, _ path: String
    ) throws(KeyspaceError) -> (SnapshotHeader, StoredState) {
        let (clusterID, created, keys): (UInt64, UInt64, UInt64)
        let (state, membership, auth): (Bytes, Bytes, Bytes)
        do throws(DecodingFailure) {
            var reader = ByteReader(fields)
            clusterID = try reader.readLittleEndian("cluster id")
            created = try reader.readLittleEndian("time")
            keys = try reader.readLittleEndian("keys")
            state = try reader.readCounted("state")
            membership = try reader.readCounted("membership")
            auth = reader.isAtEnd ? [] : try reader.readCounted("auth")
            if !auth.isEmpty { _ = try AuthState(decoding: auth) }
            try reader.expectEnd("snapshot header")
        } catch {
            throw KeyspaceError(.badSnapshot, "\(path) at byte 16: snapshot header: \(error)")
        }
        let stored: StoredState
        do throws(KeyspaceError) {
            stored = try StoredState(decoding: state)
        } catch {
            throw KeyspaceError(error.code, "\(path) at byte 16: \(error.message)")
        }
        let header = SnapshotHeader(
            clusterID: clusterID, stored.state, membership: membership, auth: auth,
            createdMilliseconds: created, keys: keys)
        return (header, stored)
    }
}
