import ArgumentParser
import BackupFiles
import Basics
import Disks
import EtcdAPI
import Glibc
import HTTP
import Health
import Host
import HostFiles
import Inspection
import Keyspace

struct StoreSnapshotSave: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "save", abstract: "Save a snapshot of the running cluster to a file.",
        discussion: """
            Works through any replica and resumes after a broken connection. An interrupted save \
            can be rerun within ten minutes and resumes from FILE.part and FILE.part.from. FILE is \
            verified and written atomically. Without a quorum, it saves the newest copy that an \
            endpoint has, and exits with 3.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Output file; - for standard output.", completion: .file()) var file: String

    func perform() async throws {
        let output = try OutputPath(file)
        defer { output.close() }
        let connection = try await StoreConnection(connection)
        let part = try DownloadFile(partOf: output)
        defer { part.close() }
        var download = SnapshotDownload(connection, into: part)
        do {
            try await download.run()
            let status = try snapshotStatus(part.path)
            SnapshotResumeNote.remove(beside: part.path)
            try part.finish(as: output)
            print(
                "saved revision \(status.header.revision), \(status.header.keys) keys,"
                    + " \(byteText(status.bytes)) to \(output)")
        } catch let error as SnapshotDownload.Interrupted {
            // What came for a pipe is not kept.
            throw HostError(output.isStream ? error.reasons : error.description)
        } catch {
            unsafe unlink(part.path)
            SnapshotResumeNote.remove(beside: part.path)
            throw error
        }
        if let source = download.copySource {
            throw HostError.possiblyBehind(output.description, from: source)
        }
    }
}

/// Reads a snapshot from one replica in pieces; goes on where it ended when the connection broke,
/// and begins anew at another replica when this one does not come back.
struct SnapshotDownload {
    private static let patience = 20
    private static let pauseMilliseconds = 250

    private let connection: StoreConnection
    private let file: DownloadFile
    private let progress: TransferMeter = .init()
    /// The replicas to ask, in this order.
    var endpoints: [GRPCChannel.Endpoint]
    /// Set if no quorum confirmed the snapshot: the replica whose copy it is.
    private(set) var copySource: GRPCChannel.Endpoint?
    /// Whether a replica has begun a snapshot, or refused one although it was available.
    private var hasMetService: Bool = false

    init(_ connection: StoreConnection, into file: DownloadFile) {
        self.connection = connection
        self.file = file
        endpoints = connection.allEndpoints
    }

    /// The replica that had begun went away, and no other has a snapshot: what came is kept.
    struct Interrupted: Error {
        var reasons: String
        var description: String
    }

    mutating func run() async throws {
        defer { progress.finish() }
        var reasons: [String] = []
        if try await goOn(&reasons) { return }
        for endpoint in endpoints + endpoints {
            if try await download(from: endpoint, isCopy: false, &reasons) { return }
        }
        for endpoint in hasMetService ? [] : await connection.newestFirst(endpoints) {
            if try await download(from: endpoint, isCopy: true, &reasons) { return }
        }
        let text = "no replica gave a snapshot: \(reasons.joined(separator: "; "))"
        guard file.bytes > 0, SnapshotResumeNote(beside: file.path) != nil else {
            throw HostError(text)
        }
        throw Interrupted(
            reasons: text,
            description: text
                + "; for ten minutes the same command goes on at \(byteText(file.bytes))")
    }

    /// False, with one more reason unless it is there already, if this replica gave no snapshot.
    private mutating func download(
        from endpoint: GRPCChannel.Endpoint, isCopy: Bool, _ reasons: inout [String]
    ) async throws(HostError) -> Bool {
        let channel = connection.channel(to: endpoint)
        defer { channel.close() }
        progress.report("\(endpoint.address) makes a snapshot ...")
        var reason: String = "\(endpoint.address): "
        switch await open(channel, to: endpoint, isCopy: isCopy) {
        case .success(let note):
            hasMetService = true
            try note.write(beside: file.path)
            try file.clear()
            guard let failure = try await read(note, from: 0, channel) else { return true }
            reason += failure
        case .failure(let status):
            if status.code != .unavailable { hasMetService = true }
            reason += status.message
        }
        if !reasons.contains(reason) { reasons.append(reason) }
        return false
    }

    /// Goes on with what an earlier process left; false if there is nothing, or nobody who has it.
    private mutating func goOn(_ reasons: inout [String]) async throws(HostError) -> Bool {
        let received: UInt64 = file.bytes
        guard let note = SnapshotResumeNote(beside: file.path), received > 0,
            received <= note.bytes,
            connection.allEndpoints.contains(note.endpoint)
        else { return false }
        let channel = connection.channel(to: note.endpoint)
        defer { channel.close() }
        progress.report("goes on at \(byteText(received)) ...")
        guard let reason = try await read(note, from: received, channel) else { return true }
        reasons.append("\(note.endpoint.address): \(reason)")
        return false
    }

    private func open(_ channel: GRPCChannel, to endpoint: GRPCChannel.Endpoint, isCopy: Bool) async
        -> Result<SnapshotResumeNote, GRPCStatus>
    {
        let method: String = isCopy ? AdminService.openCopyPath : AdminService.openSnapshotPath
        return await channel.callExplained(method, seconds: 600).flatMap { bytes in
            var reader = ByteReader(bytes)
            guard let token: UInt64 = try? reader.readLittleEndian("token"),
                let length: UInt64 = try? reader.readLittleEndian("length")
            else { return .failure(GRPCStatus(.internalError, "an answer that is no snapshot's")) }
            return .success(
                SnapshotResumeNote(endpoint: endpoint, token: token, bytes: length, isCopy: isCopy))
        }
    }

    /// nil when everything is written, else why the replica was given up.
    private mutating func read(
        _ opened: SnapshotResumeNote, from start: UInt64, _ channel: GRPCChannel
    ) async throws(HostError) -> String? {
        copySource = opened.isCopy ? opened.endpoint : nil
        var offset = start
        var failures = 0
        let room: DiskClaim
        do throws(DiskShortage) {
            room = try DiskClaim(
                .download, in: Files.folder(of: file.path), host: connection.directory?.path)
            try room.take(opened.bytes.saturatingSubtract(start))
        } catch {
            await close(opened, channel)
            throw HostError(error.description)
        }
        defer { room.release() }
        while offset < opened.bytes {
            var request = ByteWriter(reserving: 20)
            request.writeLittleEndian(opened.token)
            request.writeLittleEndian(offset)
            request.writeLittleEndian(UInt32(AdminService.snapshotReadBytesMax))
            switch await channel.callExplained(
                AdminService.readSnapshotPath, request.bytes, seconds: 10)
            {
            case .success(let bytes):
                guard !bytes.isEmpty else { return "the snapshot ended early" }
                try file.write(bytes, at: offset)
                offset += UInt64(bytes.count)
                failures = 0
                progress.update(done: offset, of: opened.bytes)
            case .failure(let status):
                failures += 1
                if failures == Self.patience || status.code == .notFound { return status.message }
                progress.report("the connection broke at \(byteText(offset)): once more ...")
                try? await Task.sleep(for: .milliseconds(Self.pauseMilliseconds))
            }
        }
        await close(opened, channel)
        return nil
    }

    /// The replica deletes its copy.
    private func close(_ opened: SnapshotResumeNote, _ channel: GRPCChannel) async {
        var token = ByteWriter(reserving: 8)
        token.writeLittleEndian(opened.token)
        _ = await channel.call(AdminService.closeSnapshotPath, token.bytes, seconds: 2)
    }
}
