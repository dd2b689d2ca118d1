import Backup
import Basics
import Host
import Keyspace
import KeyspaceInspection
import Raft
import ReplicaCore
import WriteAheadLog

/// The newest state that Martlet's own files still give. For a replica that is an intact state with
/// the log after it, and only failing that what is left of the keyspace.
struct StoreRescue {
    private let place: Place
    private let scratch: String
    /// A snapshot file in `scratch`.
    private var file: String
    private(set) var header: SnapshotHeader
    /// Nil if the state was rebuilt from the log.
    private(set) var salvage: Salvage?
    /// What the log says is missing.
    private(set) var losses: [String] = []
    /// Entries after the state that could not be applied, or may never have been committed.
    private var unapplied: [Entry] = []

    var isComplete: Bool { losses.isEmpty && salvage?.isComplete != false }

    /// Whether `file` is a state that the cluster once had, with all of its history.
    private var isExact: Bool { !place.isLive && (salvage == nil || isComplete) }

    /// What a replica's own files lack, it takes from the other replicas in its folder.
    ///
    /// - Parameter damaged: called with the damaged places of a snapshot file.
    init(_ place: Place, scratch: String, damaged: (SnapshotSurvey.Damage) -> Void) throws {
        let named: Place =
            try place.kind == .keyspace ? place.owner.map(Place.init) ?? place : place
        let alone = Result { try Self(named, others: [], scratch + "/alone", damaged) }
        var others: [StoreRescue] = []
        if named.kind == .replica, (try? alone.get())?.isComplete != true {
            for (number, path) in Self.siblings(of: named.path).enumerated() {
                guard
                    let other = try? Self(
                        Place(path), others: [], "\(scratch)/\(number)", { _ in }),
                    // The records of keys whose lease is lost have been rewritten.
                    other.salvage?.lostLeases.isEmpty != false
                else { continue }
                Output.complain("also reading \(path)")
                others.append(other)
            }
        }
        self = try others.isEmpty ? alone.get() : Self(named, others: others, scratch, damaged)
    }

    /// The replicas in the same folder that have the same history.
    private static func siblings(of path: String) -> [String] {
        func cluster(of path: String) -> UInt64? {
            let replica = ReplicaDirectory(path)
            guard !replica.hasConflict, !Files.exists(replica.diverged) else { return nil }
            return (try? replica.readIdentity())?.clusterID
        }
        guard let own: UInt64 = cluster(of: path) else { return [] }
        // The replica may be named as ".", or be a link to another disk.
        let named: String = path.hasSuffix(".") ? Files.resolved(path) ?? path : path
        return ((try? Place.replicas(in: Files.folder(of: named))) ?? []).filter {
            Files.identity($0) != Files.identity(path) && cluster(of: $0) == own
        }
    }

    private init(
        _ named: Place, others: [StoreRescue], _ scratch: String,
        _ damaged: (SnapshotSurvey.Damage) -> Void
    ) throws {
        try Files.makeDirectories(scratch)
        let place: Place = try named.beforeGivingUp(in: scratch) ?? named
        (self.place, self.scratch) = (place, scratch)
        let intact: String = scratch + "/intact.snapshot"
        var first: Result<Salvage, any Error>
        do { first = .success(try place.salvage(to: intact, damaged: damaged)) } catch {
            first = .failure(error)
        }
        let found: Salvage? = try? first.get()
        guard place.kind == .replica else {
            (file, header, salvage) = (intact, try first.get().header, found)
            if place.entries(after: header.index) != nil,
                case let rebuild = Rebuild(place: place, keyspace: header, scratch: scratch),
                let later: SnapshotHeader = try rebuild.run(sound: intact, lacking: found)
            {
                (file, header) = (rebuild.path, later)
            }
            if let missing: ClosedRange<UInt64> = place.entries(after: header.index) {
                losses.append(Self.loss(of: missing))
            }
            return
        }
        let log: ReplicaLog? = try? ReplicaLog.scan(place.path + "/log", .goOn)
        let rebuild = Rebuild(
            place: place, log: log, keyspace: found?.header,
            otherStates: others.filter(\.isExact).map(\.file), scratch: scratch)
        let isSound: Bool = found?.isComplete == true && (place.isLive || place.passesAudit)
        let index: UInt64 = found?.header.index ?? 0
        let isNeeded: Bool =
            !isSound || rebuild.lastIndex > index || place.entries(after: index) != nil
            || !others.isEmpty
        let rebuilt: SnapshotHeader? =
            isNeeded ? try rebuild.run(sound: isSound ? intact : nil) : nil
        if let rebuilt, rebuilt.index >= found?.header.index ?? 0,
            rebuilt.revision >= found?.header.revision ?? 0
        {
            (file, header) = (rebuild.path, rebuilt)
        } else {
            let copies: [String] = others.map(\.file) + (rebuilt == nil ? [] : [rebuild.path])
            if !copies.isEmpty { first = .success(try place.salvage(to: intact, also: copies)) }
            (file, header, salvage) = (intact, try first.get().header, try first.get())
            if let salvage, rebuild.lastIndex > header.index,
                let later: SnapshotHeader = try rebuild.run(sound: intact, lacking: salvage)
            {
                (file, header) = (rebuild.path, later)
            }
            if found?.isComplete == true, !isSound {
                losses.append("any pages that the keyspace had not written to the disk")
            }
        }
        // A running replica's log goes on, and what it has later is no loss.
        if !place.isLive || !isSound { note(log, commit: rebuild.commit) }
    }

    private static func loss(of entries: ClosedRange<UInt64>) -> String {
        "the writes of entries \(entries.lowerBound) to \(entries.upperBound) of the log"
    }

    private mutating func note(_ log: ReplicaLog?, commit: UInt64) {
        let index: UInt64 = header.index
        unapplied = (log?.entries ?? []).filter { $0.index > index }
        let isRead: Bool = log?.scan?.isMissingNothing(ifApplied: index) == true
        let isLost: Bool =
            log?.scan?.segments.isEmpty != false || log?.damage.isEmpty == false && !isRead
        let applied: AppliedNote? = try? AppliedNote.read(directory: place.keyspacePath)
        if isLost, applied?.isComplete != true || applied?.index ?? 0 > index {
            losses.append("any writes after entry \(index): the log is damaged or missing")
        } else if commit > index {
            losses.append(Self.loss(of: index + 1...commit))
        } else if unapplied.map({ Described($0) }).contains(where: {
            $0.isWrite || $0.type == "auth"
        }) {
            losses.append("perhaps the entries after \(index), which are not known to be committed")
        }
    }

    /// Writes the snapshot files.
    func save(in folder: inout RepairFolder) throws {
        let commands: [Command] = unapplied.compactMap {
            $0.kind == .normal ? try? Command(decoding: $0.payload).unstamped : nil
        }
        let mayBeClosed: Bool =
            salvage?.auth ?? .whole != .whole
            || commands.contains { if case .auth(.enable) = $0 { true } else { false } }
        guard mayBeClosed || !commands.isEmpty || salvage?.doubtful.isEmpty == false else {
            return try Files.rename(file, to: folder.result)
        }
        try SnapshotFile.restore(file, into: scratch + "/edited", isSynced: false)
        let keyspace = try Keyspace.open(directory: scratch + "/edited")
        defer { keyspace.stop() }
        func apply(_ commands: [Command]) throws {
            if commands.isEmpty { return }
            let first: UInt64 = keyspace.appliedIndex + 1
            _ = try keyspace.apply(
                zip(first..., commands).map {
                    AppliedEntry(index: $0, term: keyspace.appliedTerm, command: $1)
                })
        }
        func save(to path: String) throws {
            let stream: SnapshotStream = try keyspace.snapshot(
                clusterID: header.clusterID, createdMilliseconds: header.createdMilliseconds)
            try SnapshotFile.save(stream, to: path)
        }
        if mayBeClosed { try apply(try folder.close(keyspace.auth.state).map(Command.auth)) }
        folder.doubtful = try Set((salvage?.doubtful ?? []) + deleted(by: commands, in: keyspace))
            .sorted(by: isOrderedBefore)
        if !folder.doubtful.isEmpty {
            try save(to: folder.withDoubtful)
            try apply(
                folder.doubtful.map {
                    .transaction(
                        TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.key($0)))]))
                })
            try apply([.compact(keyspace.revision)])
            while try keyspace.compactStep() {}
        }
        try save(to: folder.result)
    }

    /// The keys that these commands could delete.
    private func deleted(by commands: [Command], in keyspace: Keyspace) throws -> [Bytes] {
        var keys: [Bytes] = []
        for write in unapplied.flatMap({ Described($0).writes }) where write.value == nil {
            var request = RangeRequest(write.range)
            request.keysOnly = true
            keys += try keyspace.range(request).get().keyValues.map(\.key)
        }
        for case .leaseRevoke(let id) in commands {
            keys += (try? keyspace.lease(id, keys: true).get().keys) ?? []
        }
        return keys
    }
}

extension Salvage {
    /// Whether the entry may read or change a key whose newest state is lost or in doubt.
    fileprivate func mayBeNeeded(by entry: Entry) -> Bool {
        let keys: [Bytes] = lost.filter(\.isCurrent).map(\.key) + doubtful
        let described = Described(entry)
        if described.type == "lease-revoke", !keys.isEmpty || !lostLeases.isEmpty { return true }
        return keys.contains { described.touches($0) || entry.payload.contains($0) }
    }
}

extension Place {
    /// Entries can be intact one by one, and yet be of different transactions.
    fileprivate var passesAudit: Bool {
        (try? withKeyspace { try KeyspaceAudit.run(directory: $0) }) != nil
    }
}

/// Applies a replica's log to the newest of its states that is intact.
private struct Rebuild {
    let place: Place
    /// All that is readable, with gaps.
    var log: ReplicaLog?
    /// What the keyspace says of itself, damaged or not.
    let keyspace: SnapshotHeader?
    /// Snapshot files of other replicas.
    var otherStates: [String] = []
    let scratch: String

    var path: String { scratch + "/rebuilt.snapshot" }
    var commit: UInt64 {
        let note: AppliedNote? = try? AppliedNote.read(directory: place.keyspacePath)
        let isHeld: Bool =
            log?.entries.contains { ($0.index, $0.term) == (note?.index, note?.term) } ?? false
        return max(
            log?.hardState.commit ?? 0, log?.mark.index ?? 0, keyspace?.index ?? 0,
            isHeld || note?.isOriginal == true ? note?.index ?? 0 : 0)
    }
    var lastIndex: UInt64 { max(log?.entries.last?.index ?? 0, commit) }

    /// Nil if there is no state to begin with.
    ///
    /// - Parameters:
    ///   - sound: a snapshot file of the keyspace, if that is intact or all that there is.
    ///   - lacking: what that file lacks. The log is applied up to an entry that may need it.
    func run(sound: String?, lacking: Salvage? = nil) throws -> SnapshotHeader? {
        let folder: String = scratch + "/rebuilt"
        Files.remove(folder)
        let base: SnapshotHeader? = try restoreNewest(sound, into: folder)
        guard base != nil || log?.entries.first?.index == 1 else { return nil }
        try Files.makeDirectories(folder)
        let state = try Keyspace.open(directory: folder)
        defer { state.stop() }
        let known: SnapshotHeader? = [base, keyspace].compactMap { $0 }.max { $0.index < $1.index }
        let limit: UInt64 = known.map(isOnlyVoter) == true ? .max : commit
        func apply(_ entries: [Entry]) throws {
            var replay = Replay(state, goal: .everything)
            let usable: [Entry] = entries.prefix { lacking?.mayBeNeeded(by: $0) != true }
            try replay.take(usable, from: place.path + "/log")
            try replay.finish()
        }
        try apply(logged(after: state.appliedIndex, through: limit))
        // The journal may bridge damage, behind which the log goes on.
        if case let copied = try journaled(after: state.state), !copied.isEmpty {
            try apply(copied)
            try apply(logged(after: state.appliedIndex, through: limit))
        }
        let stream: SnapshotStream = try state.snapshot(
            clusterID: log?.clusterID ?? 0, createdMilliseconds: WallTime.nowMilliseconds())
        return try SnapshotFile.save(stream, to: path)
    }

    private func logged(after index: UInt64, through limit: UInt64) -> [Entry] {
        let readable: [Entry] =
            (try? ReplicaLog.scan(place.path + "/log", behind: index))?.entries ?? []
        return zip((index + 1)..., readable.filter { $0.index > index })
            .prefix { $0 == $1.index && $0 <= limit }.map { $1 }
    }

    private func journaled(after state: Keyspace.State) throws -> [Entry] {
        var entries: [Entry] = []
        try Journal.replay(
            directory: Files.folder(of: place.file), after: state.appliedIndex,
            term: state.appliedTerm
        ) { batch in
            entries += batch.map {
                Entry(term: $0.term, index: $0.index, payload: $0.command.encode())
            }
        }
        return entries
    }

    private func restoreNewest(_ sound: String?, into folder: String) throws -> SnapshotHeader? {
        let files: [String] =
            Source.files(in: place.path + "/snapshots", suffix: ".snapshot")
            + [sound].compactMap { $0 } + otherStates
        let states: [(path: String, index: UInt64)] = files.compactMap { path in
            (try? SnapshotFile.header(path)).map { (path, $0.index) }
        }
        for state in states.sorted(by: { $0.index > $1.index })
        where (try? SnapshotFile.verify(state.path)) != nil {
            return try SnapshotFile.restore(state.path, into: folder, isSynced: false)
        }
        return nil
    }

    /// The only voter commits every entry of its log at its next start.
    private func isOnlyVoter(since state: SnapshotHeader) -> Bool {
        (try? ClusterMembers(decoding: state.membership))?.membership.allVoters.count == 1
            && log?.entries.contains { $0.index > state.index && $0.kind != .normal } == false
    }
}
