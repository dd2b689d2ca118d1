import Glibc

/// The Unix socket on which a server offers its store to its plugin process.
///
/// It is in a private temporary folder until the child has opened it. A socket in the data
/// directory would break tools that copy that directory, so that is only the last resort.
struct PluginSocket: Sendable {
    private static let name: String = "/store.sock"

    let folder: String
    private let descriptor: Int32

    init(fallback: String) throws(CommandError) {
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
    var listenPath: String { "/proc/self/fd/\(descriptor)\(Self.name)" }

    func remove() {
        close(descriptor)
        Files.removeTree(folder)
    }

    /// In the child: removes the socket's name, and returns a path that still reaches it.
    static func claim(in folder: String) throws(CommandError) -> String {
        // O_PATH, which Glibc does not export to Swift.
        let pathOnly: Int32 = 0o10000000
        let handle: Int32 = unsafe open(folder + name, pathOnly | O_CLOEXEC)
        guard handle >= 0 else { throw Files.failure("cannot open", folder + name) }
        _ = unsafe unlink(folder + name)
        _ = unsafe rmdir(folder)
        return "/proc/self/fd/\(handle)"
    }
}

extension DataDirectory {
    /// Holds the plugin process's id and crash records.
    func pluginsPath(_ replica: Int) -> String { "\(path)/plugins-\(replica)" }
}
