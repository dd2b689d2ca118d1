import Glibc
import Host
import PodRuntime
package import Resources

/// Rotates the log that a CRI runtime writes for a container. Blocking.
package enum RuntimeLog {
    /// Whether `rotate` would return true. It changes no file.
    package static func isDue(_ path: String, _ limits: LogLimits = LogLimits()) -> Bool {
        size(of: path).map { $0 > limits.bytesMax } ?? true
    }

    /// Returns whether the runtime has to open a new file, also after an earlier request failed.
    package static func rotate(_ path: String, _ limits: LogLimits = LogLimits()) -> Bool {
        guard let bytes: Int = size(of: path) else { return true }
        guard bytes > limits.bytesMax else { return false }
        // An earlier limit may have kept more.
        for file in LogFile.rotated(path).dropFirst(limits.filesMax - 1) { Files.remove(file) }
        for index in (1..<limits.filesMax).reversed() {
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
