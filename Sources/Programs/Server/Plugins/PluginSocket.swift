import Glibc
import Host
import HostFiles
import PluginCore

/// The Unix socket on which a server offers its store to its plugin process.
///
/// It is in a private temporary folder until the child has opened it. A socket in the data
/// directory would break tools that copy that directory, so that is only the last resort.
struct PluginSocket: Sendable {
    let folder: String
    private let descriptor: Int32

    init(fallback: String) throws(HostError) {
        let unique: String = "/martlet-plugins-\(UInt64.random(in: .min ... .max))"
        let candidates: [String] = ["/tmp", "/dev/shm", fallback].map { $0 + unique }
        guard let made: String = candidates.first(where: { unsafe mkdir($0, 0o700) == 0 }) else {
            throw Files.failure("cannot make directory", fallback + unique)
        }
        folder = made
        descriptor = unsafe open(made, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Files.failure("cannot open", made) }
    }

    /// Goes through the descriptor, because a socket's path is limited to 107 bytes.
    var listenPath: String { "/proc/self/fd/\(descriptor)\(PluginLink.socketName)" }

    func remove() {
        close(descriptor)
        Files.remove(folder)
    }
}

extension DataDirectory {
    /// Holds the plugin process's id and crash records.
    func pluginsPath(_ replica: Int) -> String { "\(path)/plugins-\(replica)" }
}
