package import Basics

/// What `--restore` and its companions ask for.
package struct RestoreRequest: Sendable {
    /// A backup, a snapshot, a folder of either, or such a backup or folder on an rclone remote.
    package var source: String
    package var time: WallTime?
    /// The file with the age identity that opens an encrypted backup.
    package var identityPath: String?
    package var skipsVolumes: Bool = false

    package init(source: String) { self.source = source }
}
