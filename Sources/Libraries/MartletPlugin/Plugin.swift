@_exported public import Basics
@_exported public import Documents
import Glibc
@_exported public import Kinds
import Logging
import NIOCore
import NIOPosix
@_exported public import Objects
@_exported public import Reconciling
import Store
@_exported public import Views

/// The entry point of a program that a server runs because of `--plugin PATH`.
public enum Plugin {
    public struct StartError: Error, CustomStringConvertible {
        public let description: String
    }

    /// The server closes its end of this descriptor when it stops.
    private static let linkDescriptor: Int32 = 3

    /// Runs the reconcilers while this process leads `name`, and returns when the server stops.
    ///
    /// `kinds` fill the view. With `.customResourceDefinition` it also holds all custom resources.
    public static func run(
        name: String, watching kinds: [ResourceKind], _ reconcilers: any Reconciler...
    ) async throws {
        guard NameRules.dnsLabel(name).isEmpty, !kinds.isEmpty else {
            throw StartError(
                description: "a plugin needs a DNS label as its name, and a kind to watch")
        }
        func value(_ flag: String) -> String? {
            CommandLine.arguments.drop { $0 != flag }.dropFirst().first
        }
        guard let folder = value("--socket-folder") else {
            throw StartError(description: "start this program with: martlet up --plugin PATH")
        }
        let server = try ServerLink(
            socketFolder: folder, isOnEtcd: CommandLine.arguments.contains("--on-etcd"))
        var configuration = PluginHost.Configuration(
            plugin: "plugin-" + name, kinds: Array(Set(kinds)))
        configuration.fieldManager = name
        configuration.log = Logger(lines: {
            _ = unsafe write(STDERR_FILENO, $0 + "\n", $0.utf8.count + 1)
        })
        configuration.environment = try server.environment(
            namesOnly: kinds.contains(.event) ? [] : [.event],
            serviceRange: value("--service-cidr"), log: configuration.log)
        configuration.environment.crashDirectory = value("--crash-dir")
        let link: any Channel = try await ClientBootstrap(
            group: MultiThreadedEventLoopGroup.singleton
        )
        .withConnectedSocket(linkDescriptor).get()
        let work: Task<Void, Never> = Task { [configuration] in
            await PluginHost(
                store: server.store, configuration: configuration, seed: .random(in: .min ... .max),
                reconcilers: { reconcilers }
            ).run()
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
}
