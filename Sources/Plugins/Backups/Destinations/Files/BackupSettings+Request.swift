import BackupFiles
package import ClusterSettings
import Host
package import HostFiles

extension BackupSettings {
    package var remote: BackupRemote? { remoteText.flatMap(BackupRemote.init) }

    /// All but the folder, which is this host's own.
    package var values: SettingValues {
        get {
            [
                .backupEvery: everySeconds.map(Setting.text(seconds:)),
                .backupKeep: keep.map(String.init),
                .backupVolumes: hasVolumes ? "true" : nil,
                .backupConsistent: isConsistent.map(String.init),
                .backupRemote: remoteText,
                .backupRecipient: recipients.isEmpty ? nil : recipients.joined(separator: "\n"),
                .backupRepository: repository,
                .backupPassword: password.map { Setting.passwordPrefix + $0 },
                .backupRepositoryKeep: repositoryKeepSeconds.map(Setting.text(seconds:)),
            ]
        }
        set {
            everySeconds = Setting.seconds(newValue.text(.backupEvery))
            keep = Int(newValue.text(.backupKeep)).map { max($0, 1) }
            hasVolumes = newValue.has(.backupVolumes)
            isConsistent = Bool(newValue.text(.backupConsistent))
            remoteText = newValue.usable(.backupRemote)
            recipients = remoteText == nil ? [] : Self.recipients(in: newValue)
            let secret = newValue.usable(.backupPassword)?.trimmingPrefix(Setting.passwordPrefix)
            repository = secret == nil ? nil : newValue.usable(.backupRepository)
            password = repository == nil ? nil : secret.map(String.init)
            repositoryKeepSeconds = Setting.seconds(newValue.text(.backupRepositoryKeep))
        }
    }

    /// The settings for this run. What the flags give is checked against this host; what is only
    /// remembered never keeps a server from starting.
    ///
    /// - Parameter isApplied: false for a flag that is only repeated.
    package static func resolve(
        _ request: Request, in hostFiles: StoredHost,
        applying isApplied: (Setting) -> Bool = { _ in true }
    ) throws -> BackupSettings {
        var settings = try hostFiles.backups
        let given = try request.values().filter(isApplied)
        let wanted = settings.values.overlaid(with: given)
        guard
            wanted.has(.backupVolumes) || wanted.has(.backupRepository)
                || given[.backupConsistent] != "true"
        else {
            throw HostError("--backup-consistent needs --backup-volumes or --backup-repository")
        }
        if given[.backupRemote] != nil || given[.backupRecipient] != nil {
            guard wanted.has(.backupRemote) == wanted.has(.backupRecipient) else {
                throw HostError(
                    "--backup-remote and --backup-recipient need each other: remote copies are"
                        + " always encrypted")
            }
            try checkRemote(wanted)
        }
        if given[.backupRepository] != nil || given[.backupPassword] != nil {
            guard wanted.has(.backupRepository) == wanted.has(.backupPassword) else {
                throw HostError("--backup-repository and --backup-password-file need each other")
            }
            try checkRepository(wanted, in: hostFiles)
        }
        settings.values = wanted
        settings.folder = request.folder.map { DataDirectory($0).path } ?? settings.folder
        return settings
    }

    /// Throws unless this host can use the remote and the recipients among these values. Blocking.
    package static func checkRemote(_ values: SettingValues) throws {
        if values.has(.backupRemote) {
            guard BackupRemote(values.text(.backupRemote)) != nil else {
                throw HostError("--backup-remote is rclone's REMOTE:PATH, or an absolute path")
            }
            _ = try HostProgram.require("rclone")
        }
        if values.has(.backupRecipient) {
            try BackupEncryption.check(recipients: recipients(in: values))
        }
    }

    private static func recipients(in values: SettingValues) -> [String] {
        values.text(.backupRecipient).split(separator: "\n").map(String.init)
    }
}

extension BackupSettings.Request {
    /// The settings that these flags name.
    package func values() throws -> SettingValues {
        var values: SettingValues = [
            .backupEvery: everySeconds.map(Setting.text(seconds:)),
            .backupKeep: keep.map(String.init),
            .backupVolumes: hasVolumes.map(String.init),
            .backupConsistent: isConsistent.map(String.init),
            .backupRemote: remote,
            .backupRecipient: remote == "none" ? "none" : nil,
            .backupRepository: repository,
            .backupPassword: repository == "none"
                ? "none" : try passwordPath.map(BackupSettings.passwordValue),
            .backupRepositoryKeep: repositoryKeep,
        ]
        if !recipients.isEmpty { values[.backupRecipient] = recipients.joined(separator: "\n") }
        for setting in values.settings {
            do { values[setting] = try setting.normalized(values.text(setting)) } catch {
                throw HostError("--\(error)")
            }
        }
        return values
    }
}
