import HostFiles

extension HostSetting {
    /// The settings of the backup schedule, and those that start a cluster from a backup.
    static let ofBackups: [HostSetting] =
        (section(.backups, schedule) + section(.restoring, restoring.map { $0.memory(.once) }))
        .map { $0.of(.servers).needs(.server) }
        + section(.restoring, moving.map { $0.memory(.once).of(.only(.server)).needs(.server) })

    private static let schedule: [HostSetting] = [
        HostSetting(
            "backup-every", \.options.backups.everySeconds,
            .seconds(zero: "0") { " is 0 or a time such as 30m, 6h or 1d, not \($0)" }
                .named("duration"),
            "Time between backups, such as 6h; 0 takes none. (default: 1h; a local cluster takes"
                + " none until it is given a --backup flag)"
        ).memory(.cluster),
        HostSetting(
            "backup-keep", \.options.backups.keep, .integer(1...Int.max) { _ in " is at least 1" },
            "How many of the newest backups stay in any case. (default: --snapshot-keep)"
        ).memory(.cluster),
        HostSetting(
            "backup-dir", \.options.backups.folder, .path,
            "Directory for this server's own repository, which it uses without --backup-repository."
                + " (default: DATA-DIR/backups)"
        ).kept { [try $0.backups.folder].compactMap { $0 } }
            .forgotten { $0.backups?.folder = nil },
        HostSetting(
            "backup-repository", \.options.backups.repository, .text.named("repository"),
            "The restic repository for the backups of all servers: an absolute path,"
                + " s3:https://HOST/BUCKET/FOLDER or rclone:REMOTE:PATH; `none` unsets it."
        ).memory(.cluster),
        HostSetting(
            "backup-password-file", \.options.backups.passwordPath, .file,
            "Holds the password of the repository."
        ).memory(.cluster),
        HostSetting(
            "backup-repository-keep", \.options.backups.repositoryKeep, .text.named("duration"),
            "How far back the repository's backups reach; 0 keeps all. (default: 56d)"
        ).memory(.cluster),
    ]

    private static let restoring: [HostSetting] = [
        HostSetting(
            "restore", \.options.restore,
            .checked { source, _ in RestoreRequest(source: source) }.named("file"),
            "Start a new data directory from a backup, a snapshot, a folder or rclone remote that"
                + " holds some, or a repository. A server also needs --cluster-init, and for a"
                + " snapshot its saved keys. It also takes the store of a kubeadm or k3s cluster."),
        HostSetting(
            "to-time", .text,
            "With --restore: the state as of 10m (ago), 14:05 or 2026-11-22T20:47:39Z."),
        HostSetting("backup-identity", .file, "With --restore: the key that decrypts the backup.") {
            $0.options.restore?.identityPath = $1
        },
        HostSetting("without-volumes", .toggle, "With --restore: leave out the backup's volumes.") {
            $0.options.restore?.skipsVolumes = $1
        },
        HostSetting(
            "as-copy", .toggle,
            "With --restore: run beside the original, with new CAs, suspended CronJobs, and none of"
                + " its addresses, backup destinations or other hosts."
        ) { $0.options.restore?.isCopy = $1 },
    ]

    private static let moving: [HostSetting] = [
        HostSetting(
            "old-pki", .path.named("dir"),
            "With --restore: keep the CAs and keys of the kubeadm or k3s cluster in this directory."
        ) { $0.options.restore?.oldPKIPath = $1 },
        HostSetting(
            "dry-run", .toggle,
            "With --restore: only list what a kubeadm or k3s cluster keeps, and what breaks."
        ) { $0.options.restore?.isDryRun = $1 },
    ]
}
