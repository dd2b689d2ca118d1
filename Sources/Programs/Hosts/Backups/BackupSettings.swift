import Basics
import Documents
import Host
package import Supervisor

/// The backup schedule, remembered in `DATA-DIR/backup.json`. Nil means the default.
package struct BackupSettings: Codable, Sendable, Equatable {
    /// What the flags ask for. Nil or empty keeps what is remembered.
    package struct Request: Sendable, Equatable {
        package var everySeconds: UInt64?
        package var keep: Int?
        package var folder: String?
        package var hasVolumes: Bool?
        /// `none` forgets the remote and the recipients.
        package var remote: String?
        package var recipients: [String] = []

        package init() {}

        package var isEmpty: Bool { self == Request() }
    }

    private static let formatVersion: Int64 = 1

    private var format: Int64 = BackupSettings.formatVersion
    /// 0 turns the schedule off.
    package var everySeconds: UInt64?
    package var keep: Int?
    private var folder: String?
    package var hasVolumes: Bool = false
    private var remoteText: String?
    package var recipients: [String] = []

    private enum CodingKeys: String, CodingKey {
        case format, everySeconds, keep, folder, recipients
        case hasVolumes = "volumes"
        case remoteText = "remote"
    }

    package var remote: BackupRemote? { remoteText.flatMap(BackupRemote.init) }
    /// Whether any flag has ever asked for backups.
    package var isGiven: Bool { self != BackupSettings() }

    package func folder(in directory: DataDirectory) -> String {
        folder ?? directory.path + "/backups"
    }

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
        _ = try HostProgram.find("rclone")
        try BackupEncryption.check(recipients: settings.recipients)
        return settings
    }

    package static func read(_ directory: DataDirectory) throws(CommandError) -> BackupSettings {
        let path: String = directory.path + "/backup.json"
        guard Files.exists(path) else { return BackupSettings() }
        let bytes: Bytes = try Files.load(path)
        if let format = (try? JSON.parse(bytes))?["format"]?.intValue, format > formatVersion {
            throw CommandError(
                "\(path): format \(format) is newer than this martlet understands",
                exitCode: FatalExit.foreignDirectory.rawValue)
        }
        do { return try JoinCoding.decode(bytes) } catch { throw CommandError("\(path): \(error)") }
    }

    package func write(to directory: DataDirectory) throws {
        guard try Self.read(directory) != self else { return }
        let bytes: Bytes = try JoinCoding.encode(self) + [0x0a]
        try Files.save(directory.path + "/backup.json", bytes, mode: 0o600)
    }
}
