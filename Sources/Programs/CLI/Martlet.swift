public import ArgumentParser
import Basics
import CMartlet
import Configuration
import Host
import HostFiles
import HostPlan
import Inspection
import Supervisor

/// The `martlet` command.
public struct Martlet: AsyncParsableCommand {
    public static let configuration = CommandConfiguration(
        commandName: "martlet",
        abstract: """
            Martlet is a Kubernetes cluster with undo, on a replicated store that you can inspect \
            and fuzz.
            """,
        version: MartletVersion.text,
        subcommands: [PluginsCommand.self, PlanWorkerCommand.self],
        groupedSubcommands: [
            CommandGroup(
                name: "Local cluster",
                subcommands: [
                    StartCommand.self, StopCommand.self, ListCommand.self, DeleteCommand.self,
                    UpCommand.self, KubeconfigCommand.self, ImageCommand.self,
                    FaultCommand.self, EnvtestAssetsCommand.self,
                ]),
            CommandGroup(
                name: "Inspection",
                subcommands: [
                    StatusCommand.self, DashboardCommand.self, WhyCommand.self, LogsCommand.self,
                    CheckCommand.self,
                    SupportBundleCommand.self, VersionCommand.self,
                ]),
            CommandGroup(
                name: "Change and undo",
                subcommands: [
                    HistoryCommand.self, ChangesCommand.self, DiffCommand.self, UndoCommand.self,
                    ApplyCommand.self, PlanCommand.self, ForkCommand.self,
                ]),
            CommandGroup(
                name: "Host",
                subcommands: [
                    ServerCommand.self, AgentCommand.self, NetworkCommand.self, TokenCommand.self,
                    NodeCommand.self, AccessCommand.self, ConfigCommand.self,
                    CertificateCommand.self,
                    ResetCommand.self,
                ]),
            CommandGroup(
                name: "Data",
                subcommands: [
                    BackupCommand.self, VolumeCommand.self, StoreCommand.self, DumpCommand.self,
                ]),
        ])

    /// Errors that the parser prints begin like Martlet's own.
    public static let _errorPrefix: String = "error: "

    public init() {}

    /// Runs the command of this process and ends it.
    public static func start() async {
        martlet_survive_file_limit()
        ChosenMutant.activate()
        ProgressBar.observeTransfers()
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
        await run(LeadingFlags.reorder(Array(CommandLine.arguments.dropFirst())))
    }

    private static func run(_ arguments: [String]) async {
        if let verb = HiddenVerb(arguments) {
            do { return try await verb.run() } catch { exit(withError: error) }
        }
        if let message = CommandSuggestion.message(for: arguments) {
            reportError(HostError(message))
            exit(withError: ExitCode.validationFailure)
        }
        let invocation = Invocation(arguments)
        for warning in invocation.warnings { say(warning, to: 2) }
        do {
            var command: any ParsableCommand = try invocation.parse()
            if let host = command as? any HostCommand {
                do {
                    let resolved: HostConfiguration = try configuration(of: host, invocation)
                    defer { resolved.specification.options.restore?.removeCopy() }
                    return try await host.run(resolved)
                } catch let error as HostError { throw reported(error) }
            }
            try await reportingErrors { try command.requireCluster() }
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                do { try command.run() } catch let error as HostError { throw reported(error) }
            }
            try await reportingErrors { try StandardOutput.finish() }
        } catch {
            if let screen: String = invocation.help(for: error) { return say(screen) }
            if let script: String = invocation.completionScript(in: error) { return say(script) }
            guard let line: String = invocation.mistake(in: error) else { exit(withError: error) }
            say(line, to: 2)
            exit(withError: ExitCode.validationFailure)
        }
    }

    /// Resolves a host's settings, and refuses those that would have no effect.
    private static func configuration(of command: any HostCommand, _ invocation: Invocation) throws
        -> HostConfiguration
    {
        do {
            var host: HostConfiguration = try invocation.configuration(of: command)
            let idle: [IdleSetting] = host.idleSettings
            if let first = idle.first(where: \.isRefused) { throw FlagError(first.description) }
            for setting in idle { printNotice(.note(setting.description)) }
            if let restore: RestoreRequest = host.specification.options.restore {
                host.specification.options.restore = try InputPath.readable(restore)
            }
            host.specification.kubernetes.log.apply()
            return host
        } catch let error as FlagError {
            say(invocation.line(forMistake: advised("\(error)", error.remedy)), to: 2)
            throw ExitCode.validationFailure
        } catch {
            let code: ExitCode = reported(HostError(wrapping: error))
            // A service manager must not repeat a start that fails for its settings.
            throw command is StartCommand || code != .failure ? code : ExitCode.validationFailure
        }
    }
}
