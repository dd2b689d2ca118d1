import Backup
import Basics
import Documents
import EtcdAPI
import Host
import Keyspace
import Raft
import WriteAheadLog

/// `log`: the entries, with what each does.
struct LogReport {
    /// Which entries are wanted.
    struct Filter {
        var range: ClosedRange<UInt64> = 0 ... .max
        var term: UInt64?
        var type: String?
        var key: Bytes?
        var limit = Int.max
    }

    let place: Place
    let filter: Filter
    /// Nil leaves them out.
    let values: ValueReader?

    /// Answers whether something is damaged or missing; it is shown what is left.
    func write(to output: Output) throws -> Bool {
        let (entries, commit, isDamaged) = try entries()
        output.text("   INDEX    TERM  \("TIME".column(24))     SIZE  WHAT")
        var shown = 0
        for (described, puts) in entries {
            guard filter.range.contains(described.index),
                filter.term.map({ $0 == described.term }) ?? true,
                filter.type.map({ $0 == described.type }) ?? true,
                filter.key.map({ described.touches($0) }) ?? true
            else { continue }
            shown += 1
            if shown > filter.limit { break }
            write(described, puts, isCommitted: described.index <= commit, to: output)
        }
        return isDamaged
    }

    private func write(_ entry: Described, _ all: Puts, isCommitted: Bool, to output: Output) {
        let time = entry.milliseconds == 0 ? "-" : WallTime.text(milliseconds: entry.milliseconds)
        let puts: [(key: String, content: Content)] = all.compactMap { key, value in
            guard let values, filter.key ?? key == key else { return nil }
            guard let value else {
                Output.complain(
                    "entry \(entry.index) has \(key.readable) as a delta from a value that is in no"
                        + " earlier entry, and in no snapshot beside the log")
                return nil
            }
            return (key.readable, values.shown(value, at: key, revision: 0))
        }
        var json: JSON = [
            "index": .unsigned(entry.index), "term": .unsigned(entry.term),
            "type": .string(entry.type), "milliseconds": .unsigned(entry.milliseconds),
            "bytes": .integer(Int64(entry.bytes)), "committed": .bool(isCommitted),
            "what": .string(entry.text),
        ]
        if values != nil {
            json["puts"] = .array(puts.map { $0.content.added(to: ["key": .string($0.key)]) })
        }
        output.line(
            "\(entry.index)".number(8) + "\(entry.term)".number(8) + "  " + time.column(24)
                + Output.size(entry.bytes).number(9)
                + "  \(entry.text)\(isCommitted ? "" : "  (not known to be committed)")", json)
        for (key, content) in puts where !output.isJSON {
            let lines: [String] = content.object.map { [$0.description] } ?? content.lines
            output.details(
                lines.count == 1 ? ["\(key): \(lines[0])"] : ["\(key):"] + lines.map { "  " + $0 })
        }
    }

    private typealias Puts = [(key: Bytes, value: Bytes?)]

    /// Those of the filter's range, each decoded when its turn has come. Earlier ones come too if
    /// they may hold the bases of deltas.
    private func entries() throws -> (AnySequence<(Described, Puts)>, UInt64, isDamaged: Bool) {
        func described(_ entries: [Entry], snapshots: String) -> AnySequence<(Described, Puts)> {
            var wanted: [Entry] = entries.filter { filter.range.contains($0.index) }
            if filter.term == nil, filter.type == nil, filter.key == nil {
                wanted = Array(wanted.prefix(filter.limit))
            }
            let buildsValues: Bool =
                values != nil && wanted.contains { Command.omittedBytes(of: $0.payload) > 0 }
            if buildsValues, let last: UInt64 = wanted.map(\.index).max() {
                wanted = entries.filter { $0.index <= last }
            }
            let logged = LoggedValues(
                buildsValues ? wanted : [], key: filter.key,
                snapshots: Source.files(in: snapshots, suffix: ".snapshot"),
                keyspace: buildsValues && place.kind == .replica ? try? place.inspector() : nil)
            return AnySequence(wanted.lazy.map { Described($0) }.map { ($0, logged.puts(of: $0)) })
        }
        switch place.kind {
        case .etcdDirectory:
            let log = try EtcdEntries(folder: place.etcdLogPath)
            for damage in log.damage { Output.complain(damage) }
            let wanted: [EtcdEntries.Entry] = log.entries.filter { filter.range.contains($0.index) }
            let logged = LoggedValues([], key: nil, snapshots: [])
            let all = wanted.lazy.map { Described($0) }.map { ($0, logged.puts(of: $0)) }
            return (AnySequence(all), log.commit, !log.damage.isEmpty)
        case .replica:
            let log = try ReplicaLog.survey(place.path + "/log")
            for place in log.damage {
                Output.complain("\(place.error); it held \(place.held)")
            }
            let known: UInt64 = max(log.hardState.commit, log.mark.index)
            let commit: UInt64 = place.entries(after: known)?.upperBound ?? known
            let all = described(log.entries, snapshots: place.path + "/snapshots")
            return (all, commit, !log.damage.isEmpty)
        case .archive, .folder:
            let (entries, isDamaged) = try archived()
            let folder: String = place.kind == .folder ? place.path : Files.folder(of: place.path)
            return (described(entries, snapshots: folder), .max, isDamaged)
        case .keyspace, .snapshot, .backup, .etcdDatabase:
            throw DumpError("\(place.path) holds no log")
        }
    }

    /// What the intact files of an archive hold.
    private func archived() throws -> (entries: [Entry], isDamaged: Bool) {
        var isDamaged = false
        var files = [ArchiveFile(path: place.path)].compactMap { $0 }
        if files.isEmpty {
            files = try ArchiveFile.all(in: place.path)
            for gap in try SnapshotFolder(place.path).gaps() {
                Output.complain("\(gap)")
                if !gap.isBridged { isDamaged = true }
            }
        }
        var entries: [Entry] = []
        for file in files {
            let last = entries.last?.index ?? 0
            do throws(BackupError) {
                entries += try file.entries().drop { $0.index <= last }
            } catch {
                // A live leader may have removed it since it was listed.
                guard Source.exists(file.path) else { continue }
                Output.complain("\(error); it held entries \(file.first) to \(file.last)")
                isDamaged = true
            }
        }
        return (entries, isDamaged)
    }
}

extension LogScan.DamagedPlace {
    /// What stood there, as far as the entries before and behind it tell.
    var held: String {
        guard let until else { return "whatever came after entry \(after)" }
        return switch until {
        case ...after: "entries that others replaced, or votes and marks"
        case after + 1: "no entry: votes and marks"
        case after + 2: "entry \(after + 1)"
        default: "entries \(after + 1) to \(until - 1)"
        }
    }
}
