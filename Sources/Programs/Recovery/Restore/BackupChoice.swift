package import Basics
import Host

/// A backup in a folder or on a remote, as its header or, if it is encrypted, its name tells.
package struct BackupCandidate: Equatable {
    /// The file's name.
    package let name: String
    let time: WallTime
    /// Empty for `martlet up`.
    package let server: String
    /// The nodes whose volumes it may hold; nil if that is not known.
    let volumeNodes: [String]?
}

extension BackupCandidate {
    /// Nil unless it is the name of a scheduled or uploaded backup.
    package init?(named text: String) {
        guard let name = BackupName(text) else { return nil }
        var parts: [Substring] = name.series.split(separator: "-", omittingEmptySubsequences: false)
        let mayHoldVolumes: Bool = parts.last == "volumes" || parts.last == "manual"
        parts = parts.dropLast(mayHoldVolumes ? 2 : 1)
        let server: String = parts.joined(separator: "-")
        self.init(
            name: text, time: name.time, server: server == "local" ? "" : server,
            volumeNodes: mayHoldVolumes ? nil : [])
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
        throw CommandError(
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
        let all: [BackupCandidate] = candidates.sorted { ($0.time, $0.name) < ($1.time, $1.name) }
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
                throw CommandError(
                    "the backups are those of the servers \(servers.joined(separator: ", "));"
                        + " pass --node-name with the one whose place this host takes")
            }
            own.removeAll { $0.server != name }
        }
        guard let chosen = time.flatMap({ goal in own.first { goal < $0.time } }) ?? own.last else {
            return nil
        }
        self.chosen = chosen
        let rest: [BackupCandidate] = alike.filter { $0 != chosen }
        let isTooLate: (BackupCandidate) -> Bool = { time != nil && chosen.time < $0.time }
        others = rest.filter { !isTooLate($0) }.reversed() + rest.filter(isTooLate)
        notes = rest.suffix(1).filter { chosen.time < $0.time && !isTooLate($0) }.map {
            "\($0.name) of the server \($0.server) is newer than this server's last backup"
        }
    }
}
