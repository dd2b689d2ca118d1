public import ArgumentParser
import CMartlet
import Inspection
import Settings
import Supervisor

/// The `martlet` command.
public struct Martlet: AsyncParsableCommand {
    public static let configuration = CommandConfiguration(
        commandName: "martlet",
        abstract: "A Kubernetes cluster that is a storage engine first.",
        version: MartletVersion.text,
        subcommands: [
            StartCommand.self, StopCommand.self, StatusCommand.self, KubeconfigCommand.self,
            ListCommand.self, DeleteCommand.self,
            UpCommand.self, ServerCommand.self, AgentCommand.self, StoreCommand.self,
            DumpCommand.self,
            ConfigCommand.self, TokenCommand.self, NodeCommand.self, VolumeCommand.self,
            BackupCommand.self, CertificateCommand.self, SupportBundleCommand.self,
            PluginsCommand.self, NetworkCommand.self,
            ImageCommand.self, CheckCommand.self, ResetCommand.self,
            HistoryCommand.self, DiffCommand.self, UndoCommand.self, ApplyCommand.self,
            ChangesCommand.self, PlanCommand.self, PlanWorkerCommand.self, ForkCommand.self,
            SimulatedNodesCommand.self, DashboardCommand.self, EnvtestAssetsCommand.self,
        ])

    public init() {}

    /// Runs the command of this process and ends it.
    public static func start() async {
        martlet_survive_file_limit()
        ChosenMutant.activate()
        if CommandLine.arguments.first?.split(separator: "/").last == "martlet-dump" {
            MartletDump.main()
            exit()
        }
        if let standIn = StandIn(startedAs: CommandLine.arguments.first ?? "") {
            do { try await standIn.run(Array(CommandLine.arguments.dropFirst())) } catch {
                exit(withError: error)
            }
            exit()
        }
        do {
            let arguments: [String] = LeadingFlags.reorder(Array(CommandLine.arguments.dropFirst()))
            let whole: [String] = try BareCommand().complete(arguments)
            await main(try ConfigFile.expand(StartArguments.deferringFlagsOfUp(whole)))
        } catch {
            reportError(error)
            exit(withError: ExitCode.validationFailure)
        }
    }
}
