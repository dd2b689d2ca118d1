import Backup
import Basics
import Host
import Settings
import Supervisor

/// What the value of `--restore` turns out to be.
enum RestoreSource {
    /// A local, decrypted backup, and how to name its origin.
    case backup(path: String, shown: String)
    case snapshots(Restore)

    /// Downloads and decrypts into `scratch` where that is needed.
    static func resolve(_ request: RestoreRequest, scratch: String) throws -> RestoreSource {
        var (path, shown): (String, String) = (request.source, request.source)
        if !Files.exists(path), let remote = BackupRemote(path) {
            var file: BackupRemote = remote
            if !path.lowercased().hasSuffix(BackupRemote.suffix) {
                guard let name = choose(try remote.names(), for: request.time) else {
                    throw CommandError("\(remote) holds no backup")
                }
                file = remote.appending(name)
            }
            (path, shown) = (scratch + "/downloaded", file.description)
            _ = try identity(request, shown)
            say("downloading \(shown)")
            try file.download(to: path)
        } else if Files.isDirectory(path) {
            let names: [String] = try Files.names(path)
            guard let name = choose(names, for: request.time) else {
                let goal: RestoreGoal = request.time.map { .time($0.milliseconds) } ?? .everything
                return .snapshots(Restore(source: path, archives: [path], goal: goal))
            }
            path += "/" + name
            shown = path
        }
        let beginning: Bytes = try Files.read(path, bytesMax: 64)
        if BackupEncryption.isEncrypted(beginning: beginning) {
            let plain: String = scratch + "/decrypted"
            try BackupEncryption.decrypt(path, identity: try identity(request, shown), to: plain)
            Files.remove(scratch + "/downloaded")
            return .backup(path: plain, shown: shown)
        }
        if BackupFile.isBackup(beginning: beginning) {
            guard path != scratch + "/downloaded" else {
                throw CommandError("\(shown) is not encrypted, so Martlet did not put it there")
            }
            return .backup(path: path, shown: shown)
        }
        guard let time = request.time else {
            return .snapshots(Restore(source: path, archives: [], goal: .snapshot))
        }
        return .snapshots(
            Restore(
                source: path, archives: [Files.folder(of: path)], goal: .time(time.milliseconds)))
    }

    /// The first scheduled backup that is later than `time`, or else the newest.
    static func choose(_ names: [String], for time: WallTime?) -> String? {
        let sorted: [(name: String, time: WallTime)] = names.sorted().compactMap { name in
            BackupName(name).map { (name, $0.time) }
        }
        return (time.flatMap { goal in sorted.first { goal < $0.time } } ?? sorted.last)?.name
    }

    private static func identity(_ request: RestoreRequest, _ shown: String) throws -> String {
        guard let path = request.identityPath else {
            throw CommandError("\(shown) is encrypted; pass --backup-identity FILE")
        }
        return path
    }
}
