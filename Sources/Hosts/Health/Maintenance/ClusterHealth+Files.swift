import Credentials
import Destinations
import Documents
import Host
import HostFiles

extension ClusterHealth {
    /// The state files that the next start, or the next backup, could not use.
    func unreadableFiles() -> [String] {
        var problems: [String] = []
        func attempt(_ read: () throws -> Void) {
            do { try read() } catch { problems.append(HostError(wrapping: error).message) }
        }
        attempt { try hostFiles.requireReadableState() }
        attempt { _ = try BackupListing.saved(directory) }
        return problems
    }
}
