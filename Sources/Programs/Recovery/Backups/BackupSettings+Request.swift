import Host
package import Settings

extension BackupSettings {
    package var remote: BackupRemote? { remoteText.flatMap(BackupRemote.init) }

    /// The settings for this run. What the flags give is checked against this host; what is only
    /// remembered never keeps a server from starting.
    package static func resolve(
        _ request: Request, in directory: DataDirectory
    ) throws -> BackupSettings {
        var settings: BackupSettings = try read(directory)
        settings.everySeconds = request.everySeconds ?? settings.everySeconds
        settings.keep = request.keep ?? settings.keep
        settings.folder = request.folder.map { DataDirectory($0).path } ?? settings.folder
        settings.hasVolumes = request.hasVolumes ?? settings.hasVolumes
        settings.isConsistent = request.isConsistent ?? settings.isConsistent
        guard settings.hasVolumes || request.isConsistent != true else {
            throw CommandError("--backup-consistent needs --backup-volumes")
        }
        settings.remoteText = request.remote ?? settings.remoteText
        if request.remote == "none" { (settings.remoteText, settings.recipients) = (nil, []) }
        if !request.recipients.isEmpty { settings.recipients = request.recipients }
        guard (settings.remoteText == nil) == settings.recipients.isEmpty else {
            throw CommandError(
                "--backup-remote and --backup-recipient need each other: remote copies are always"
                    + " encrypted")
        }
        guard let text = settings.remoteText, request.remote != nil || !request.recipients.isEmpty
        else { return settings }
        if text.hasPrefix("/") { settings.remoteText = ":local:" + text }
        guard settings.remote != nil else {
            throw CommandError("--backup-remote is rclone's REMOTE:PATH, or an absolute path")
        }
        _ = try HostProgram.require("rclone")
        try BackupEncryption.check(recipients: settings.recipients)
        return settings
    }
}
