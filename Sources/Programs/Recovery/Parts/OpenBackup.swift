import Backup
import Basics
import Encryption
import Host
import Settings

/// One backup, wherever it is kept, as far as the restore of a part needs it. All calls block.
protocol OpenBackup: Sendable {
    /// How to name it.
    var shown: String { get }
    var made: WallTime { get }

    /// As they were saved or, with a time, as they were then.
    func objects(of part: PartName, at time: WallTime?) throws -> PartObjects
    /// What it holds of the volume; `missing` with the reason if it holds nothing.
    func outcome(at place: VolumePlace) -> VolumeOutcome
    /// Gives `take` a tar archive of each volume, and shows the progress. An archive may throw
    /// `BackupFile.Withdrawal`, and is then given again from its beginning.
    func read(
        _ places: Set<VolumePlace>,
        _ take: (VolumePlace, @escaping BackupFile.Source) throws -> Void
    ) throws
    /// Frees the room that it takes here.
    func close()
}

/// A backup that is one file, of any release.
struct OpenBackupFile: OpenBackup {
    let shown: String
    private let path: String
    private let source: String
    private let scratch: String
    private let header: BackupFile.Header
    private let contents: BackupContents?
    private let held: Set<VolumePlace>
    private let keys: SecretKeys?

    /// Checks every byte of the file.
    ///
    /// - Parameters:
    ///   - source: what the user named; a log archive may lie beside it.
    ///   - scratch: a folder of its own, which may hold the file.
    init(_ chosen: RestoreSource.Chosen, source: String, scratch: String) throws {
        let staging = DataDirectory(scratch + "/unpacked")
        defer { Files.remove(staging.path) }
        var unpacked = BackupUnpacker.Unpacked()
        var seen: Set<VolumePlace> = []
        do {
            let reader = try BackupReader(chosen.path)
            header = reader.header
            try BackupUnpacker(staging: staging, server: "", scratch: scratch)
                .run(reader, snapshot: scratch + "/snapshot", into: &unpacked) { place in
                    seen.insert(place)
                    return false
                }
        } catch {
            throw CommandError(
                CommandError(wrapping: error).message.replacing(chosen.path, with: chosen.shown))
        }
        (shown, path, self.source, self.scratch) = (chosen.shown, chosen.path, source, scratch)
        contents = unpacked.contents
        held = unpacked.contents.map { seen.intersection($0.held) } ?? seen
        keys = try Files.readTextIfPresent(staging.pkiPath + "/secrets.keys").map {
            try SecretKeys(file: $0)
        }
    }

    var made: WallTime { WallTime(milliseconds: header.createdMilliseconds) }

    func objects(of part: PartName, at time: WallTime?) throws -> PartObjects {
        var snapshot: String = scratch + "/snapshot"
        if let time {
            snapshot = try BackupTime.restore(snapshot, header, to: time, beside: source, scratch)
                .prepare(scratch: scratch).path
        }
        return try PartObjects(part, snapshot: snapshot, keys: keys)
    }

    func outcome(at place: VolumePlace) -> VolumeOutcome {
        let listed: VolumeOutcome? = contents?.records.first { $0.place == place }?.outcome
        if held.contains(place) { return listed ?? VolumeOutcome(state: .saved) }
        let unlisted: String =
            header.volumeNodes.isEmpty ? BackupContents.withoutVolumes : "it was not saved"
        return .missing(listed?.problem ?? listed?.remark ?? unlisted)
    }

    func read(
        _ places: Set<VolumePlace>,
        _ take: (VolumePlace, @escaping BackupFile.Source) throws -> Void
    ) throws {
        let reader = try BackupReader(path)
        guard reader.header == header else { throw CommandError("\(shown) has been replaced") }
        var progress = ProgressBar()
        defer { progress.finish() }
        func next() throws -> Bytes? {
            let (done, total) = reader.progress
            progress.update(done: min(done, total), of: total)
            return try reader.nextPiece()
        }
        var wanted: Set<VolumePlace> = places
        func offer(_ place: VolumePlace, _ archive: @escaping BackupFile.Source) throws {
            guard wanted.contains(place) else { return }
            do { try take(place, archive) } catch is BackupFile.Withdrawal { return }
            wanted.remove(place)
        }
        while !wanted.isEmpty {
            switch try reader.nextMember() {
            case .volume(let node, let name)?:
                try offer(VolumePlace(node: node, name: name), next)
                // Skipping takes as long as reading, and would show no progress.
                do { while try next() != nil {} } catch is BackupFile.Withdrawal {}
            case .volumes(let node)? where wanted.contains { $0.node == node }:
                let events: VolumeEvent.Source = VolumeEvent.splitting(next, outcome: .unchecked)
                while let event: VolumeEvent = try events() {
                    guard case .begin(let name) = event else { continue }
                    try offer(VolumePlace(node: node, name: name)) {
                        if case .data(let piece)? = try events() { piece } else { nil }
                    }
                }
            case nil: throw CommandError("\(shown) does not hold the volumes that it lists")
            default: continue
            }
        }
        progress.update(done: reader.progress.total, of: reader.progress.total)
    }

    func close() { Files.remove(scratch) }
}
