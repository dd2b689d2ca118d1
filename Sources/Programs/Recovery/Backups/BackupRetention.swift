import Backup

/// Which old backups outlast their number.
package enum BackupRetention {
    /// For each volume that the newest backup falls short of, the newest that has a good copy.
    /// Otherwise a host that stays away would lose its last copy to backups that lack it.
    ///
    /// - Parameter older: newest first. `read` is called only while a volume is unaccounted for;
    ///   a backup that it cannot read is kept.
    package static func lastCopies(
        lackingIn newest: BackupContents, among older: [String],
        read: (String) throws -> BackupReport
    ) -> Set<String> {
        var wanted = Set(newest.shortfalls.compactMap(\.place))
        var kept: Set<String> = []
        // A flawed copy is better than none.
        var unheld: Set<VolumePlace> = wanted.subtracting(newest.held)
        for name in older where !wanted.isEmpty {
            guard let report: BackupReport = try? read(name) else {
                kept.insert(name)
                continue
            }
            let held: Set<VolumePlace> =
                report.contents.map { wanted.intersection($0.held) }
                ?? wanted.filter { report.header.volumeNodes.contains($0.node) }
            let good = held.subtracting(report.contents?.shortfalls.compactMap(\.place) ?? [])
            if !good.isEmpty || !unheld.isDisjoint(with: held) { kept.insert(name) }
            wanted.subtract(good)
            unheld.subtract(held)
        }
        return kept
    }
}
