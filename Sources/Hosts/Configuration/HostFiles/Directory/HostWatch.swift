import Basics
import Host

/// Follows `host.json`, in which the agent and the server record what their cluster has changed.
package struct HostWatch: Sendable {
    private let directory: DataDirectory
    private var contents: Bytes = []
    private var host: HostSettings

    package init(_ directory: DataDirectory, from host: HostSettings) {
        (self.directory, self.host) = (directory, host)
    }

    /// The present settings, or the last ones that could be read.
    package mutating func latest() -> HostSettings {
        if let bytes = try? Files.load(directory.hostPath), bytes != contents,
            let read: HostSettings = try? directory.load().joined
        {
            (contents, host) = (bytes, read)
        }
        return host
    }
}
