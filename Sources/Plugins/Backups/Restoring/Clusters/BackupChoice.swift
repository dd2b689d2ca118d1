package import Basics
import Catalogue
import Host

/// A backup in a folder or on a remote, as its header or, if it is encrypted, its name tells.
package struct BackupCandidate: Equatable {
    /// The file's name.
    package let name: String
    var rank: BackupRank
    /// Empty for `martlet up`.
    package let server: String
    /// The nodes whose volumes it may hold; nil if that is not known.
    let volumeNodes: [String]?

    var time: WallTime { rank.time }
}

extension BackupCandidate {
    /// Nil unless it is the name of a scheduled or uploaded backup.
    package init?(named text: String) {
        guard let name = BackupName(text) else { return nil }
        self.init(
            name: text, rank: name.rank, server: name.server == "local" ? "" : name.server,
            volumeNodes: name.mayHoldVolumes ? nil : [])
    }

    /// Applies `BackupRank.markingAbandoned` to the backups of one line.
    static func markingAbandoned(_ all: [BackupCandidate], in line: String, reached: Int64)
        -> [BackupCandidate]
    {
        var marked: [BackupCandidate] = all
        let own: [Int] = all.indices.filter { all[$0].rank.line == line }
        let ranks: [BackupRank] = BackupRank.markingAbandoned(
            own.map { all[$0].rank }, reached: reached, now: .now())
        for (index, rank) in zip(own, ranks) { marked[index].rank = rank }
        return marked
    }

    /// Names the newest of these backups that a rollback has abandoned.
    static func noteOnRollback(among all: [BackupCandidate]) -> [String] {
        BackupRank.oldestFirst(all.filter(\.rank.isAbandoned), by: \.rank).suffix(1).map {
            "passed over \($0.name), which is from before the store was rolled back"
        }
    }
}

/// The host on which a restore runs. It takes the name of the server that made the backup.
package struct RestoringHost {
    let isJoined: Bool
    /// From `--node-name`.
    let givenName: String?
    let hostName: String

    package init(isJoined: Bool, givenName: String?, hostName: String) {
        (self.isJoined, self.givenName, self.hostName) = (isJoined, givenName, hostName)
    }

    /// Refuses to make this host another one.
    ///
    /// - Parameter nodes: of the restored cluster.
    package func checkMayBecome(_ server: String, nodes: [String]) throws {
        let own: String = givenName ?? (nodes.contains(hostName) ? hostName : server)
        guard isJoined, !server.isEmpty, own != server else { return }
        throw HostError(
            "this host is \(own), but the backup is one of the server \(server); restore one that"
                + " \(own) made, or pass --node-name \(server) to take that server's place")
    }
}

/// Which of several backups a restore takes.
package struct BackupChoice: Equatable {
    package let chosen: BackupCandidate
    /// The others, in the order in which to look for volumes that the chosen one lacks.
    package let others: [BackupCandidate]
    package let notes: [String]

    /// Chooses the server, and then its first backup after `time`, or else its newest.
    ///
    /// - Parameters:
    ///   - host: nil if the objects alone are wanted.
    ///   - isHere: whether the server that made a backup had an address of this host.
    /// - Returns: nil if there are no candidates.
    package init?(
        among candidates: [BackupCandidate], for host: RestoringHost?, time: WallTime?,
        isHere: (BackupCandidate) throws -> Bool
    ) throws {
        let all: [BackupCandidate] = BackupRank.oldestFirst(
            candidates.sorted { $0.name < $1.name }, by: \.rank)
        let alike: [BackupCandidate] = all.filter { $0.server.isEmpty != host?.isJoined }
        var own: [BackupCandidate] = alike.isEmpty ? all : alike
        let servers: [String] = Set(own.map(\.server)).sorted()
        if let host, servers.count > 1 {
            let name: String? =
                try host.givenName ?? servers.first { $0 == host.hostName }
                ?? own.reversed().first { candidate in
                    try candidate == own.last { $0.server == candidate.server } && isHere(candidate)
                }?.server
            guard let name, servers.contains(name) else {
                throw HostError(
                    "the backups are those of the servers \(servers.joined(separator: ", "));"
                        + " pass --node-name with the one whose place this host takes")
            }
            own.removeAll { $0.server != name }
        }
        guard let chosen = time.flatMap({ Self.first(after: $0, in: own) }) ?? own.last else {
            return nil
        }
        self.chosen = chosen
        let older: [BackupCandidate] = alike.prefix { $0 != chosen }
        let newer = Array(alike.dropFirst(older.count + 1))
        guard time == nil else {
            (others, notes) = (older.reversed() + newer, [])
            return
        }
        others = (older + newer).reversed()
        notes =
            Self.doubts(about: chosen, among: own)
            + newer.suffix(1).map {
                "\($0.name) of the server \($0.server) is newer than this server's last backup"
            }
    }

    /// A backup's date does not count if a newer one of its line is dated before the goal.
    private static func first(after goal: WallTime, in sorted: [BackupCandidate])
        -> BackupCandidate?
    {
        Dictionary(grouping: sorted, by: \.rank.line).values
            .compactMap { $0.reversed().prefix { goal < $0.time }.last }
            .min { ($0.time, $0.name) < ($1.time, $1.name) }
    }

    /// Names the backups that the user may have expected instead.
    private static func doubts(about chosen: BackupCandidate, among own: [BackupCandidate])
        -> [String]
    {
        var notes: [String] = BackupCandidate.noteOnRollback(among: own.filter { $0 != chosen })
        if let later = own.last(where: { chosen.time < $0.time && !$0.rank.isAbandoned }) {
            let reason: String =
                later.rank.line == chosen.rank.line
                ? "has a lower revision, so a clock was wrong" : "is not of the latest restore"
            notes.append("passed over \(later.name), which has a later date but \(reason)")
        }
        if let rival = own.last(where: { $0.rank.line != chosen.rank.line }),
            rival.rank.billion == chosen.rank.billion
        {
            notes.append("passed over \(rival.name) of another store, only because of its date")
        }
        return notes
    }
}
