public import ArgumentParser
import CMartlet

/// The `martlet` command.
public struct Martlet: AsyncParsableCommand {
    public static let configuration = CommandConfiguration(
        commandName: "martlet",
        abstract: "A Kubernetes cluster that is a storage engine first.",
        version: MartletVersion.text,
        subcommands: [
            UpCommand.self, ServerCommand.self, AgentCommand.self, StoreCommand.self,
        ])

    public init() {}

    /// Runs the command of this process and ends it.
    public static func start() async {
        martlet_survive_file_limit()
        await main()
    }
}

/// The versions that Martlet reports.
public enum MartletVersion {
    public static let own = "0.1.0"
    /// The Kubernetes API level that is served.
    public static let kubernetes = "1.36.1"
    /// The etcd API level that is served.
    public static let etcd = "3.7.0"

    static var text: String {
        "martlet \(own) (Kubernetes API \(kubernetes), etcd API \(etcd))"
    }
}
