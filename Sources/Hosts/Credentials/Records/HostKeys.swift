package import Basics

/// The store's keys about hosts that both joining and backups use.
package enum HostKeys {
    package static let backupsPrefix: Bytes = Bytes("/martlet/backups/".utf8)
    package static let namePrefix: Bytes = Bytes("/martlet/hosts/".utf8)
    /// The id of each removed host follows it.
    package static let revokedPrefix: Bytes = Bytes("/martlet/revoked-hosts/".utf8)
    package static let tokensPrefix: Bytes = Bytes("/martlet/tokens/".utf8)

    /// The key at which a server lists its backups.
    package static func backupsKey(_ server: String) -> Bytes { backupsPrefix + server.utf8 }

    /// The key that holds the id of the host with this name.
    package static func nameKey(_ name: String) -> Bytes { namePrefix + name.utf8 }
}
