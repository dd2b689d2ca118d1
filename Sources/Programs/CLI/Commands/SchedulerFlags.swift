import ArgumentParser
import Host
import Scheduler
import Supervisor

struct SchedulerFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A KubeSchedulerConfiguration with profiles and extenders.", valueName: "file"))
    var schedulerConfig: String?

    /// Child processes do not check the file: a later mistake in it must not stop their restart.
    @Option(help: .private) var checkedSchedulerConfig: String?

    var path: String? {
        schedulerConfig.map { $0.hasPrefix("/") ? $0 : currentDirectory() + "/" + $0 }
            ?? checkedSchedulerConfig
    }

    var arguments: [String] { path.map { ["--checked-scheduler-config=\($0)"] } ?? [] }

    func validate() throws {
        guard let schedulerConfig else { return }
        do {
            _ = try SchedulerConfiguration(file: schedulerConfig)
        } catch {
            throw ValidationError("--scheduler-config: \(error)")
        }
    }
}
