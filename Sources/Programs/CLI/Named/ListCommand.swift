import ArgumentParser
import Host
import Settings
import Supervisor

/// `martlet list`
struct ListCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "list", abstract: "List the named clusters.",
        discussion: "Each user has their own. Those started with sudo are root's.")

    func run() async throws {
        try await reportingErrors {
            let rows: [[String]] = try NamedCluster.all().map { cluster in
                [cluster.name] + Self.cells(cluster.directory) + [cluster.directory.path]
            }
            say(table([["NAME", "STATE", "RUNTIME", "NODES", "API", "DATA-DIR"]] + rows))
        }
    }

    private static func cells(_ directory: DataDirectory) -> [String] {
        do {
            let layout: ClusterLayout = try directory.readLayout()
            let isRunning: Bool = RunningSupervisor(lockPath: directory.lockPath) != nil
            let api: String? = layout.replicas.first.map { "https://\($0.host):\($0.apiPort)" }
            return [
                isRunning ? "running" : "stopped",
                try RuntimeSettings.read(directory).kind.rawValue,
                String(layout.nodes.count), (layout.isStoreOnly ? nil : api) ?? "-",
            ]
        } catch {
            say("warning: \(error)", to: 2)
            return ["unreadable", "-", "-", "-"]
        }
    }
}
