package import Basics

/// What `--restore` and its companions ask for.
package struct RestoreRequest: Sendable {
    /// What to do about an original that is in the way.
    package static let copyAdvice: String =
        "stop the original to replace it, or add --as-copy to run a copy beside it"

    /// A backup, a snapshot, a folder of either, or such a backup or folder on an rclone remote.
    package var source: String
    package var time: WallTime?
    /// The file with the age identity that opens an encrypted backup.
    package var identityPath: String?
    package var skipsVolumes: Bool = false
    /// Whether the new cluster runs beside the original, instead of taking its place.
    package var isCopy: Bool = false

    package init(source: String) { self.source = source }
}
