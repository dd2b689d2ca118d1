import Basics
import Bolt
import EtcdAPI
package import Host
package import Keyspace
import KeyspaceInspection

/// `martlet store snapshot status` for a snapshot of etcd, or what `martlet store export` wrote.
package struct DatabaseStatus {
    /// Such a file names neither its cluster nor its time, so both are 0.
    package let header: SnapshotHeader
    /// As `etcdutl snapshot status` has it: the CRC32C of all buckets' names, keys and values.
    package let hash: UInt32
    package let bytes: UInt64

    /// Checks the whole file; nil for another kind of file. The error has exit code 1 for damage,
    /// and 2 for what cannot be read.
    package static func read(_ path: String) throws(HostError) -> DatabaseStatus? {
        guard let place = try? Place(path), place.kind == .etcdDatabase else { return nil }
        defer { withExtendedLifetime(place) {} }
        do { try EtcdFile.requireStopped(path) } catch {
            throw HostError("no snapshot can be read: \(error)", kind: .unreadableInput)
        }
        do {
            return try DatabaseStatus(EtcdFile(place.file))
        } catch let error as TemporaryFolder.Unusable {
            throw HostError("no snapshot can be read: \(error)", kind: .unreadableInput)
        } catch {
            throw HostError("the snapshot is damaged: \(place.text(of: error))")
        }
    }

    private init(_ file: EtcdFile) throws {
        if file.hasHash { try EtcdDatabase.checkHash(file.path) }
        var sum: UInt32 = 0
        for name in try file.reader.buckets() {
            sum = CRC32C.checksum(name, continuing: sum)
            _ = try file.reader.forEach(in: name) { key, value in
                sum = CRC32C.checksum(Bytes(key) + Bytes(value), continuing: sum)
            }
        }
        let (summary, applied) = (try file.unpack().summary(), try file.applied())
        header = SnapshotHeader(
            clusterID: 0, index: applied.index, term: applied.term,
            revision: summary.state.revision, compactRevision: summary.state.compactRevision,
            membership: [], keys: UInt64(summary.keys))
        (hash, bytes) = (sum, UInt64(file.reader.fileBytes))
    }
}
