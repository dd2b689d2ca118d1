import ArgumentParser
import Backup
import Basics
import Glibc
import HTTP
import Host
import Recovery
import RemoteStore
import Settings
import Store
import Supervisor

/// `martlet backup`
struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Save, check and list backups.",
        discussion: """
            A backup is one file with the store, the keys and the remembered settings. Restore it \
            with `martlet up --restore` or `martlet server --cluster-init --restore`.
            """, subcommands: [Save.self, Verify.self, List.self])

    fileprivate static func summary(_ header: BackupFile.Header) -> String {
        let nodes: String = header.volumeNodes.joined(separator: ", ")
        return "revision \(header.revision) of"
            + " \(WallTime.text(milliseconds: header.createdMilliseconds)), "
            + (nodes.isEmpty ? "without volumes" : "with the volumes of \(nodes)")
    }

    struct Save: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Save a backup of a running or stopped cluster.",
            discussion: """
                FILE is verified and written atomically. It is not encrypted, and gives full \
                control of the cluster. Volumes are copied file by file after the store; they are \
                consistent only if nothing writes to them meanwhile.
                """)

        @Argument(help: "Output file.") var file: String
        @Flag(help: "Include the local volumes of all nodes.") var withVolumes: Bool = false
        @OptionGroup var place: AnyDirectoryFlags
        @OptionGroup var remote: BackupRemoteFlags

        func run() async throws {
            try await reportingErrors {
                let maker = try BackupMaker(place.directory)
                let copy: BackupSettings? =
                    remote.request.isEmpty
                    ? nil : try BackupSettings.resolve(remote.request, in: place.directory)
                if Files.isDirectory(file) { throw CommandError("\(file) is a folder") }
                let header: BackupFile.Header = try await save(maker)
                try? BackupCatalog.noteSaved(file, in: place.directory)
                print("saved \(summary(header)) to \(file)")
                guard let copy, let target = copy.remote else { return }
                let name = BackupName(
                    time: WallTime(milliseconds: header.createdMilliseconds),
                    series: maker.series + "-manual")
                let sent: BackupRemote = try target.upload(
                    file, as: name, to: copy.recipients, host: place.directory.path)
                print("copied to \(sent)")
            }
        }

        private func save(_ maker: BackupMaker) async throws -> BackupFile.Header {
            let (file, withVolumes, scratch) = (file, withVolumes, file + ".martlet-scratch")
            // The lock keeps two commands off one file. A killed one may have left files.
            try Files.ensureDirectory(scratch, mode: 0o700)
            let lock = try DirectoryLock(path: scratch + "/lock", holder: "martlet backup save")
            defer {
                Files.remove(scratch)
                lock.release()
            }
            for name in Files.list(scratch) where name != "lock" {
                Files.remove("\(scratch)/\(name)")
            }
            let staged: String = scratch + "/backup"
            let stopped: BackupFile.Header? = try await onThread {
                try maker.saveStopped(withVolumes: withVolumes, to: staged, scratch: scratch)
            }
            let header: BackupFile.Header =
                if let stopped { stopped } else { try await saveRunning(maker, to: staged) }
            try Files.rename(staged, to: file)
            try Files.syncFolder(of: file)
            return header
        }

        /// One that has applied every write that was acknowledged so far.
        private func currentReplica(_ connection: StoreConnection) async -> GRPCChannel.Endpoint? {
            for endpoint in connection.endpoints {
                let channel: GRPCChannel = connection.channel(to: endpoint)
                defer { channel.close() }
                let store = RemoteStore(
                    channel: channel, timeoutMilliseconds: 5_000, patienceMilliseconds: 2_000)
                if (try? await store.range(RangeRequest(.key([0x2f])))) != nil { return endpoint }
            }
            return nil
        }

        private func saveRunning(
            _ maker: BackupMaker, to path: String
        ) async throws -> BackupFile.Header {
            let connection: StoreConnection = try await place.connect()
            let snapshot: String = path + ".snapshot"
            let descriptor: Int32 = unsafe open(snapshot, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { throw Files.failure("cannot write", snapshot) }
            defer { close(descriptor) }
            var download = SnapshotDownload(connection, descriptor: descriptor, path: snapshot)
            if let current = await currentReplica(connection) {
                download.endpoints = [current]
            } else {
                print("note: the store has no quorum, so the backup may lack the last writes")
            }
            do { try await download.run() } catch is SnapshotDownload.Interrupted {
                throw CommandError("the connection to the store broke; nothing was saved")
            }
            let nodes: [String] =
                withVolumes
                ? maker.volumeNodes(stored: try await LocalVolume.nodes(in: connection.store)) : []
            return try await onThread {
                try maker.save(snapshot: snapshot, volumesOf: nodes, to: path)
            }
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check every byte of a backup.",
            discussion: "Exits with 0 if it is valid, and with 1 if not.")

        @Argument(help: "Backup file.") var file: String
        @Option(help: ArgumentHelp("The key that decrypts the backup.", valueName: "file"))
        var backupIdentity: String?
        @Option(help: "Also say whether it is a backup of the cluster in this data directory.")
        var dataDir: String?

        func run() async throws {
            try await reportingErrors {
                let header = try BackupMaker.verify(file, identity: backupIdentity)
                print("\(file) is in order: \(summary(header))")
                if let dataDir,
                    (try? DataDirectory(dataDir).readLayout())?.clusterID != header.clusterID
                {
                    print("note: it was not taken of the store that is now in \(dataDir)")
                }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the backups and scheduled snapshots of all servers.")

        @OptionGroup var place: AnyDirectoryFlags

        func run() async throws {
            try await reportingErrors {
                _ = try BackupMaker(place.directory)
                var entries = Set(try BackupCatalog.local(place.directory))
                do {
                    entries.formUnion(
                        try await BackupCatalog.published(in: try await place.impatientStore()))
                } catch {
                    print("note: the store does not answer, so these are only this host's files")
                }
                let rows: [[String]] = entries.map { entry in
                    [
                        entry.created, entry.server, entry.kind,
                        entry.revision.map(String.init) ?? "-", entry.bytes.map(byteText) ?? "-",
                        entry.location,
                    ].map(ChangeText.printable)
                }.sorted { $0.lexicographicallyPrecedes($1) }
                print(table([["MADE", "SERVER", "KIND", "REVISION", "SIZE", "LOCATION"]] + rows))
            }
        }
    }
}
