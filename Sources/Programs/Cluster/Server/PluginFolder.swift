import Glibc

/// The private folder that a server shares with its plugin process.
struct PluginFolder: Sendable {
    let path: String
    private let descriptor: Int32

    init(_ directory: DataDirectory, replica: Int) throws(CommandError) {
        path = "\(directory.path)/plugins-\(replica)"
        try Files.makeDirectory(path, mode: 0o700)
        descriptor = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Files.failure("cannot open", path) }
        // The folder's mode is what protects the socket.
        guard fchmod(descriptor, 0o700) == 0 else {
            defer { close() }
            throw Files.failure("cannot restrict access to", path)
        }
    }

    /// Goes through the descriptor, because a socket's path is limited to 107 bytes.
    var socketPath: String { "/proc/self/fd/\(descriptor)/store.sock" }
    var pidPath: String { path + "/pid" }

    func close() { Glibc.close(descriptor) }
}
