import Basics
import EtcdAPI
import Glibc
import Host
import Keyspace
import ReplicaCore
import Store

/// The current keys of a Kubernetes cluster that moves in, from a snapshot of etcd, k3s's zip
/// archive of one, or k3s's SQLite file. All calls block.
final class OldStore {
    private enum Content {
        case etcd(Keyspace)
        case kine(KineDatabase)
    }

    private static let zipMagic: Bytes = [0x50, 0x4b, 3, 4]

    let revision: Int64
    private let content: Content

    /// Whether the file has one of the three forms.
    static func recognizes(_ path: String) -> Bool {
        guard let beginning: Bytes = try? Files.read(path, bytesMax: 16) else { return false }
        return beginning.hasPrefix(KineDatabase.magic) || beginning.hasPrefix(zipMagic)
            || EtcdDatabase.isDatabase(path)
    }

    /// - Parameter scratch: an empty folder for what is unpacked.
    init(_ path: String, checksHash: Bool, scratch: String) throws {
        let beginning: Bytes = try Files.read(path, bytesMax: 16)
        if beginning.hasPrefix(KineDatabase.magic) {
            let database = try KineDatabase(path)
            (revision, content) = (try database.revision(), .kine(database))
            return
        }
        let unpacked: String = scratch + "/unzipped"
        defer { Files.remove(unpacked) }
        let isZipped: Bool = beginning.hasPrefix(Self.zipMagic)
        if isZipped { try Self.unzip(path, to: unpacked) }
        let keyspace = try Keyspace.open(directory: scratch)
        do {
            revision = try EtcdDatabase.read(
                isZipped ? unpacked : path, into: keyspace, checksHash: checksHash || isZipped
            ).revision
        } catch {
            keyspace.stop()
            throw HostError("\(error)".replacing(unpacked, with: "the file in \(path)"))
        }
        content = .etcd(keyspace)
    }

    deinit {
        if case .etcd(let keyspace) = content { keyspace.stop() }
    }

    /// Visits each key that begins with the prefix.
    func forEach(under prefix: Bytes, _ body: (_ key: Bytes, _ value: Bytes) throws -> Void) throws
    {
        switch content {
        case .kine(let database): try database.forEach(under: prefix, body)
        case .etcd(let keyspace):
            let range: KeyRange = prefix.isEmpty ? .all : .prefix(prefix)
            var pages = RangePages(RangeRequest(range), isPinned: false)
            while let request: RangeRequest = pages.request {
                let page: RangeResponse = try keyspace.range(request).get()
                for found in page.keyValues { try body(found.key, found.value) }
                pages.advance(past: page)
            }
        }
    }

    /// gzip reads the first file of an archive. It misreads the length of a Zip64 one, so only the
    /// snapshot's own hash tells whether the content is whole.
    private static func unzip(_ path: String, to target: String) throws {
        let file: Int32 = unsafe open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw Files.failure("cannot write", target) }
        defer { close(file) }
        let pipe = try ProgramPipe(
            try HostProgram.require("gzip"), ["-dc", "--", Files.resolved(path) ?? path],
            named: "gzip", .fromProgram(input: []), patience: .seconds(600),
            within: HostProgram.bulkDeadline)
        do {
            while let piece = try pipe.read() { try FileSystem.write(piece, to: file, target) }
        } catch {
            pipe.abandon()
            throw error
        }
        _ = try pipe.finish()
    }
}
