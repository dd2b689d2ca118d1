import ArgumentParser
import Backup
import Basics
import HostFiles

/// The backup schedule of `martlet up` and of a joined server.
struct BackupFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            Time between backups, such as 1h; 0 takes none. (default: --snapshot-every, or 6h; \
            1h for a repository; `martlet up` takes none until it is given a --backup flag)
            """, valueName: "duration"))
    var backupEvery: String?

    @Option(help: "Backups to keep here and on the remote. (default: --snapshot-keep)")
    var backupKeep: Int?

    @Option(help: "Directory for scheduled backups. (default: DATA-DIR/backups)")
    var backupDir: String?

    @Flag(inversion: .prefixedNo, help: "Whether backups hold the local volumes of all nodes.")
    var backupVolumes: Bool?

    @Flag(
        inversion: .prefixedNo,
        help: "Whether writers pause for a copy as of one instant, as they do by default.")
    var backupConsistent: Bool?

    @OptionGroup var remote: BackupRemoteFlags

    @Option(
        help: ArgumentHelp(
            """
            Also keep deduplicated backups, with all local volumes, in this restic repository: an \
            absolute path or s3:https://HOST/BUCKET/FOLDER; `none` stops it.
            """, valueName: "repository"))
    var backupRepository: String?

    @OptionGroup var password: RepositoryPasswordFlag

    @Option(
        help: ArgumentHelp(
            "How far back the repository's backups reach; 0 keeps all. (default: 56d)",
            valueName: "duration"))
    var backupRepositoryKeep: String?

    func validate() throws {
        if let backupEvery, request.everySeconds == nil {
            throw ValidationError(
                "--backup-every is 0 or a time such as 30m, 6h or 1d, not \(backupEvery)")
        }
        if let backupKeep, backupKeep < 1 { throw ValidationError("--backup-keep is at least 1") }
        if backupDir == "" { throw ValidationError("--backup-dir must name a directory") }
    }

    func validate(with external: ExternalStoreOptions) throws {
        guard external.store != nil, !request.isEmpty else { return }
        throw ValidationError("the --backup flags do not go with --store-endpoints")
    }

    var request: BackupSettings.Request {
        var request: BackupSettings.Request = remote.request
        request.everySeconds = backupEvery.flatMap { $0 == "0" ? 0 : SnapshotOptions.seconds($0) }
        request.keep = backupKeep
        request.folder = backupDir.map(absolutePath)
        request.hasVolumes = backupVolumes
        request.isConsistent = backupConsistent
        request.repository = backupRepository
        request.passwordPath = password.backupPasswordFile.map(absolutePath)
        request.repositoryKeep = backupRepositoryKeep
        return request
    }

    /// Without `--backup-repository`, the password only opens the source of a restore. So a copy
    /// never keeps that of its original.
    func requests(with restore: RestoreRequest?) -> (BackupSettings.Request, RestoreRequest?) {
        guard var restore else { return (request, nil) }
        var settings = request
        restore.passwordPath = settings.passwordPath
        restore.isPasswordASetting = backupRepository != nil
        if !restore.isPasswordASetting { settings.passwordPath = nil }
        return (settings, restore)
    }
}

struct RepositoryPasswordFlag: ParsableArguments {
    @Option(help: ArgumentHelp("Holds the password of the repository.", valueName: "file"))
    var backupPasswordFile: String?

    /// - Parameter directory: that of a cluster which knows the password of its own repository.
    func request(for source: String, identity: String?, in directory: DataDirectory? = nil)
        -> RestoreRequest
    {
        var request = RestoreRequest(source: source)
        (request.passwordPath, request.identityPath) = (backupPasswordFile, identity)
        request.ownDirectory = directory
        return request
    }
}

struct BackupRemoteFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Copy backups to this rclone folder, such as s3:bucket/cluster; `none` stops it.",
            valueName: "remote"))
    var backupRemote: String?

    @Option(
        help: ArgumentHelp(
            "Public age or SSH key for which remote copies are encrypted; repeatable.",
            valueName: "key"))
    var backupRecipient: [String] = []

    var request: BackupSettings.Request {
        var request = BackupSettings.Request()
        request.remote = backupRemote
        request.recipients = backupRecipient
        return request
    }
}

/// The flags that start a cluster from a backup or a snapshot.
struct RestoreFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            Start a new data directory from a backup, a snapshot, a folder or rclone remote that \
            holds some, or a repository. A server also needs --cluster-init, and for a snapshot \
            its saved keys.
            """, valueName: "file"))
    var restore: String?

    @Option(help: "With --restore: the state as of 10m (ago), 14:05 or 2026-11-22T20:47:39Z.")
    var toTime: String?

    @Option(
        help: ArgumentHelp("With --restore: the key that decrypts the backup.", valueName: "file"))
    var backupIdentity: String?

    @Flag(help: "With --restore: leave out the backup's volumes.")
    var withoutVolumes: Bool = false

    @Flag(
        help: """
            With --restore: run beside the original, with new CAs, suspended CronJobs, and none of \
            its addresses, backup destinations or other hosts.
            """)
    var asCopy: Bool = false

    func validate() throws {
        if asCopy, restore == nil { throw ValidationError("--as-copy needs --restore") }
        _ = try toTime.map(MomentArgument.restoreTime)
        if restore == nil, toTime != nil || backupIdentity != nil || withoutVolumes {
            throw ValidationError(
                "--to-time, --backup-identity and --without-volumes need --restore")
        }
    }

    var request: RestoreRequest? {
        guard let restore else { return nil }
        var request = RestoreRequest(source: restore)
        request.time = toTime.flatMap { try? MomentArgument.restoreTime($0) }
        request.identityPath = backupIdentity
        request.skipsVolumes = withoutVolumes
        request.isCopy = asCopy
        return request
    }
}
