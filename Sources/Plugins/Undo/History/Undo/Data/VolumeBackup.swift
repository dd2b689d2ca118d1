package import Basics

/// A backup that holds volumes, and of which no damage is known.
package struct VolumeBackup: Sendable {
    /// Gives those of the cluster, oldest first.
    package typealias Lister = @Sendable () async throws -> [VolumeBackup]

    let location: String
    let revision: Int64
    let made: WallTime
    /// When its last volume was copied, as far as that is known.
    let copied: WallTime
    /// Whether it has a good copy of each claim that backups hold.
    let isComplete: Bool

    package init(
        location: String, revision: Int64, made: WallTime, copied: WallTime, isComplete: Bool
    ) {
        (self.location, self.revision, self.made) = (location, revision, made)
        (self.copied, self.isComplete) = (copied, isComplete)
    }

    /// A sentence that names the newest backup from before a change.
    ///
    /// - Parameters:
    ///   - revisions: from the first at which the data existed, to the change.
    ///   - time: that of the change.
    package static func advice(
        _ backups: [VolumeBackup], within revisions: Range<Int64>, time: WallTime?,
        showsLocation: Bool
    ) -> String {
        func shown(_ backup: VolumeBackup) -> String {
            "\(showsLocation ? backup.location : "that") of \(backup.made.rfc3339)"
        }
        let earlier = backups.filter {
            revisions.contains($0.revision) && $0.copied <= time ?? $0.copied
        }
        guard let newest = earlier.last else {
            return "no backup of the data from before that change is known"
        }
        let text = "the newest backup from before that change is \(shown(newest))"
        guard !newest.isComplete else { return text }
        let whole = earlier.last(where: \.isComplete)
        return text + ", which is incomplete"
            + (whole.map { "; the newest complete one is \(shown($0))" } ?? "")
    }
}
