package import Basics
import Glibc
package import Host

/// Keeps the CNI plugin host-local from giving out addresses at which the cluster still looks for
/// other pods. The plugin's records do not survive a stop, but the pods' statuses do. Blocking.
package final class HeldAddresses: Sendable {
    /// By then, Services and policies have followed the pods' new statuses.
    private static let holdMilliseconds: UInt64 = 60_000
    /// The plugin takes this for the id of the sandbox that has the address.
    private static let owner: String = "held by martlet"

    private let folder: String
    /// This is nil while nothing is held.
    private let end: Locked<MonotonicTime?> = Locked(nil)

    /// `folder` has the plugin's file for each address of one network.
    package init(folder: String) { self.folder = folder }

    /// Holds those of the addresses that no sandbox has.
    package func hold(_ addresses: [IPAddress], now: MonotonicTime) throws(FileError) {
        end.withLock { $0 = now.advanced(milliseconds: Self.holdMilliseconds) }
        guard !addresses.isEmpty else { return }
        try Files.makeDirectories(folder, mode: 0o755)
        // A link appears with its content, and never replaces a file that the plugin has just made.
        let original: String = folder + ".held"
        try Files.replace(original, with: Bytes(Self.owner.utf8))
        defer { Files.remove(original) }
        for path in addresses.map({ "\(folder)/\($0)" }) {
            guard unsafe link(original, path) == 0 || errno == EEXIST else {
                throw FileError(operation: "link", path: path, code: errno)
            }
        }
    }

    package func isDue(at now: MonotonicTime) -> Bool {
        end.withLock { $0.map { $0 <= now } ?? false }
    }

    /// Frees all that is held, also by an earlier agent.
    package func release() throws {
        // Without the lock, a second caller could remove a file that the plugin has made anew.
        try end.withLock { end in
            for name in try Files.entriesIfPresent(folder) {
                let path: String = "\(folder)/\(name)"
                if try Files.readTextIfPresent(path) == Self.owner { Files.remove(path) }
            }
            end = nil
        }
    }
}
