import Glibc
import HTTP
import Host
package import NIOCore
import NIOPosix
package import RemoteStore

/// What a server gives the program that it runs as a plugin: a Unix socket with its store, and a
/// descriptor that it closes when it stops.
package struct PluginLink: Sendable {
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    package static let socketName: String = "/store.sock"
    /// The argument with which a server without Kubernetes starts its plugins.
    package static let storeOnlyFlag: String = "--store-only"
    private static let linkDescriptor: Int32 = 3

    package let store: RemoteStore
    /// Reaches the socket, which has no name of its own any more.
    package let socketPath: String
    package let group: any EventLoopGroup

    package init(socketFolder: String, isOnEtcd: Bool) throws(Failure) {
        socketPath = try Self.claimSocket(in: socketFolder)
        group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let channel = GRPCChannel(
            endpoints: [GRPCChannel.Endpoint(unixPath: socketPath)], tls: nil, group: group)
        store = RemoteStore(channel: channel, timeoutMilliseconds: 60_000, commitsWhole: !isOnEtcd)
    }

    /// Takes the link from this program's arguments.
    package init() throws(Failure) {
        guard let folder: String = Self.argument("--socket-folder") else {
            throw Failure(description: "start this program with: martlet start --plugin PATH")
        }
        try self.init(socketFolder: folder, isOnEtcd: CommandLine.arguments.contains("--on-etcd"))
    }

    /// The value that the server has passed with this flag.
    package static func argument(_ flag: String) -> String? {
        CommandLine.arguments.drop { $0 != flag }.dropFirst().first
    }

    /// Writes a line to the server's log.
    package static func log(_ line: String) {
        _ = unsafe write(STDERR_FILENO, line + "\n", line.utf8.count + 1)
    }

    /// Runs `body` until it ends or the server stops, and then cancels it.
    package static func whileServerRuns(_ body: @escaping @Sendable () async -> Void) async throws {
        let link: any Channel = try await ClientBootstrap(
            group: MultiThreadedEventLoopGroup.singleton
        )
        .withConnectedSocket(linkDescriptor).get()
        let work: Task<Void, Never> = Task {
            await body()
            link.close(promise: nil)
        }
        await withTaskCancellationHandler {
            try? await link.closeFuture.get()
        } onCancel: {
            work.cancel()
        }
        work.cancel()
        // Time to hand over the leadership. A reconciler that never returns is left behind.
        let grace: Task<Void, any Error> = Task { try await Task.sleep(for: .milliseconds(700)) }
        Task {
            await work.value
            grace.cancel()
        }
        _ = await grace.result
    }

    /// Removes the socket's name, and returns a path that still reaches it.
    private static func claimSocket(in folder: String) throws(Failure) -> String {
        // O_PATH, which Glibc does not export to Swift.
        let pathOnly: Int32 = 0o10000000
        let handle: Int32 = unsafe open(folder + socketName, pathOnly | O_CLOEXEC)
        guard handle >= 0 else {
            throw Failure(description: "cannot open \(folder): \(errnoText(errno))")
        }
        _ = unsafe unlink(folder + socketName)
        _ = unsafe rmdir(folder)
        return "/proc/self/fd/\(handle)"
    }
}
