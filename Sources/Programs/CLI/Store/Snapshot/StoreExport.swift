import ArgumentParser
import BackupFiles
import Basics
import Documents
import EtcdAPI
import EtcdMessages
import Glibc
import HTTP
import Health
import Host
import HostFiles
import Inspection
import Restoring

struct StoreExport: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Export the running cluster as an etcd snapshot.",
        discussion: """
            FILE is verified and written atomically. `etcdutl snapshot restore` and `martlet store \
            import` accept it. `martlet store snapshot save` writes a smaller file that only \
            Martlet reads. Without a quorum, it exports the newest copy that an endpoint has, and \
            exits with 3.

            With --kubernetes, the objects are converted for kube-apiserver, and the output says \
            what the new control plane needs. Run it on a server.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Output file; - for standard output.", completion: .file()) var file: String
    @Flag(help: "Convert the objects for kube-apiserver.") var kubernetes: Bool = false

    func validate() throws {
        guard !kubernetes || connection.endpoints == nil else {
            throw ValidationError(
                "--kubernetes does not go with --endpoints, because it reads the cluster's keys"
                    + " and settings from a data directory")
        }
    }

    func perform() async throws {
        let output = try OutputPath(file)
        defer { output.close() }
        let connection = try await StoreConnection(connection)
        let part = try DownloadFile(partOf: output)
        defer { part.close() }
        let done: DatabaseDownload.Done
        do {
            done = try await download(connection, into: part)
            do throws(EtcdDatabaseError) { try EtcdDatabase.checkHash(part.path) } catch {
                throw HostError("what came is not whole: \(error)")
            }
            var report: [String] = [
                "exported revision \(done.revision), \(byteText(done.bytes)) to \(output)"
            ]
            if kubernetes, let directory: DataDirectory = connection.directory {
                let (count, lines): (Int, [String]) = try convert(part.path, of: directory)
                report =
                    lines + [
                        "exported \(counted(count, "object")) to \(output); next: stop Martlet and"
                            + " run `martlet reset` on every host, then `etcdutl snapshot restore`"
                    ]
            }
            try part.finish(as: output)
            for line in report { print(line) }
        } catch {
            unsafe unlink(part.path)
            throw error
        }
        if let source = done.copySource {
            throw HostError.possiblyBehind(output.description, from: source)
        }
    }

    private func convert(_ file: String, of directory: DataDirectory) throws -> (Int, [String]) {
        let scratch: String = try Spool.makeFolder()
        defer { Files.remove(scratch) }
        do {
            return try KubernetesExport(directory).convert(file, scratch: scratch)
        } catch {
            throw HostError("nothing is exported: \(error)")
        }
    }

    /// Asks one replica after the other for a current snapshot and, if all are unavailable, for its
    /// copy.
    private func download(
        _ connection: StoreConnection, into part: DownloadFile
    ) async throws(HostError) -> DatabaseDownload.Done {
        var reasons: [String] = []
        var hasMetService: Bool = false
        for takesCopy in [false, true] where !hasMetService {
            let all: [GRPCChannel.Endpoint] = connection.allEndpoints
            for endpoint in takesCopy ? await connection.newestFirst(all) : all {
                try part.clear()
                let channel = connection.channel(to: endpoint)
                defer { channel.close() }
                switch await DatabaseDownload.run(channel, part, takesCopy: takesCopy) {
                case .success(var done):
                    // etcd gives its copy unasked.
                    let hasNoLeader: Bool = await connection.status(of: endpoint)?.leaderID == 0
                    if takesCopy || hasNoLeader { done.copySource = endpoint }
                    return done
                case .failure(let status):
                    if status.code != .unavailable { hasMetService = true }
                    let reason: String = "\(endpoint.address): \(await channel.reason(for: status))"
                    if !reasons.contains(reason) { reasons.append(reason) }
                }
            }
        }
        throw HostError("no replica gave a snapshot: \(reasons.joined(separator: "; "))")
    }
}

/// One stream of `Maintenance.Snapshot` on its way into a file.
final class DatabaseDownload: GRPCClientReceiver, @unchecked Sendable {
    // Sendable because all state belongs to the channel's event loop once the stream is open.

    struct Done: Sendable {
        var revision: Int64 = 0
        var bytes: UInt64 = 0
        /// Set if no quorum confirmed the snapshot: the replica whose copy it is.
        var copySource: GRPCChannel.Endpoint?
    }

    private let file: DownloadFile
    private let ended: @Sendable (Result<Done, GRPCStatus>) -> Void
    private var done = Done()
    private var failure: String?
    private let progress: TransferMeter = .init()
    private let owner: OwningThread = OwningThread()
    private let stream = Locked<GRPCClientStream?>(nil)

    private init(
        _ file: DownloadFile, _ ended: @escaping @Sendable (Result<Done, GRPCStatus>) -> Void
    ) {
        self.file = file
        self.ended = ended
    }

    static func run(
        _ channel: GRPCChannel, _ file: DownloadFile, takesCopy: Bool
    ) async -> Result<Done, GRPCStatus> {
        await withCheckedContinuation { continuation in
            let download = DatabaseDownload(file) { continuation.resume(returning: $0) }
            let stream = channel.stream(
                "/etcdserverpb.Maintenance/Snapshot", receiver: download,
                headers: takesCopy ? [:] : [AdminService.needsQuorumHeader: "true"])
            download.stream.withLock { $0 = stream }
            stream.send([])
            stream.end()
        }
    }

    func receive(_ message: Bytes) {
        owner.assertCurrent()
        guard failure == nil else { return }
        do {
            let piece = try SnapshotResponse(protobuf: message)
            try file.write(piece.blob, at: done.bytes)
            done.revision = piece.header.revision
            done.bytes += UInt64(piece.blob.count)
            progress.update(done: done.bytes, of: done.bytes + piece.remainingBytes)
        } catch {
            failure = "\(error)"
            stream.withLock { $0 }?.cancel()
        }
        stream.withLock { $0 }?.consumed(messageBytes: message.count)
    }

    func finished(_ status: GRPCStatus) {
        owner.assertCurrent()
        progress.finish()
        if let failure {
            ended(.failure(GRPCStatus(.dataLoss, failure)))
        } else if status.code == .ok {
            ended(.success(done))
        } else {
            ended(.failure(status))
        }
    }
}
