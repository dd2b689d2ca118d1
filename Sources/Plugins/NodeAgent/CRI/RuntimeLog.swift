import Glibc
import Host
import PodRuntime

/// Rotates the log that a CRI runtime writes for a container. Blocking.
package enum RuntimeLog {
    package static let bytesMax: Int = 10 << 20

    /// Whether `rotate` would return true. It changes no file.
    package static func isDue(_ path: String) -> Bool { size(of: path) ?? .max > bytesMax }

    /// Returns whether the runtime has to open a new file, also after an earlier request failed.
    package static func rotate(_ path: String) -> Bool {
        guard let bytes: Int = size(of: path) else { return true }
        guard bytes > bytesMax else { return false }
        for index in (1...LogFile.rotatedMax).reversed() {
            try? Files.rename(index == 1 ? path : "\(path).\(index - 1)", to: "\(path).\(index)")
        }
        return true
    }

    /// A link leads to a file of the runtime's own, and its size is never over the limit.
    private static func size(of path: String) -> Int? {
        var status = stat()
        return unsafe lstat(path, &status) == 0 ? status.st_size : nil
    }
}
