package import Basics
import Host

/// What `--restore` and its companions ask for.
package struct RestoreRequest: Codable, Sendable, Equatable {
    /// What to do about an original that is in the way.
    package static let copyAdvice: String =
        "stop the original to replace it, or add --as-copy to run a copy beside it"

    /// A backup, a snapshot, a folder of either, such a backup or folder on an rclone remote, or
    /// a repository.
    package var source: String
    package var time: WallTime?
    /// The file with the age identity that opens an encrypted backup.
    package var identityPath: String?
    /// The file with the password that opens a repository.
    package var passwordPath: String?
    /// Whether that is also for `--backup-repository`, so that the source need not be a repository.
    package var isPasswordASetting: Bool = false
    /// That of a cluster whose own repository needs no password file.
    package var ownDirectory: DataDirectory?
    package var skipsVolumes: Bool = false
    /// Whether the new cluster runs beside the original, instead of taking its place.
    package var isCopy: Bool = false
    /// Set if the source is the copy of a pipe, which lies in this folder.
    package var temporaryFolder: String?
    /// The folder with the CAs and keys of a Kubernetes cluster that moves in.
    package var oldPKIPath: String?
    package var isDryRun: Bool?

    package init(source: String) { self.source = source }

    /// Whether the source must be the store of a Kubernetes cluster that moves in.
    package var asksForImport: Bool { oldPKIPath != nil || isDryRun == true }

    /// Call it when the restore has ended.
    package func removeCopy() {
        if let temporaryFolder { Files.remove(temporaryFolder) }
    }
}
