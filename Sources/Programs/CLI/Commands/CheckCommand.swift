import ArgumentParser
import Server
import Supervisor

/// `martlet check`
struct CheckCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "check", abstract: "Report what this host lacks to be a server or an agent.",
        discussion: "Exits with 1 if something required is missing.")

    func run() throws {
        let checks: [HostCheck] = HostCheck.all()
        for check in checks {
            let verdict: String = check.isRequired ? "MISSING" : "note   "
            say(check.problem.map { "\(verdict) \(check.name): \($0)" } ?? "ok      \(check.name)")
        }
        if checks.contains(where: { $0.isRequired && $0.problem != nil }) { throw ExitCode.failure }
    }
}
