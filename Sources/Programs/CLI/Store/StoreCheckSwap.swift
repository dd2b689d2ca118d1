import ArgumentParser
import Configuration
import EtcdMember
import Glibc
import Host
import Supervisor

struct StoreCheckSwap: ReportingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "check-swap",
        abstract: "Name whatever would stop Martlet from taking an etcd member's place.",
        discussion: """
            Run it on each member while etcd serves, with etcd's user, working directory and ETCD_ \
            variables. It converts a copy of the data in TMPDIR or /var/tmp, and changes nothing \
            else. It exits with 1 if there is an obstacle.
            """)

    @Argument(parsing: .postTerminator, help: "The flags that etcd runs with.")
    var etcdFlags: [String] = []

    func perform() async throws {
        var obstacles: [String] = []
        var arguments: [String] = etcdFlags
        // `martlet server` takes some of etcd's flags for its own.
        do {
            let server = try ServerCommand.parse(etcdFlags)
            arguments = server.memberArguments(try .resolve(.server, server.givenFlags))
        } catch {
            obstacles.append(ServerCommand.message(for: error))
        }
        let check: SwapCheck = try await onThread { [arguments] in try Self.check(arguments) }
        obstacles += check.obstacles
        for note in check.notes { say("note: \(note)") }
        for obstacle in obstacles { say("obstacle: \(obstacle)") }
        guard obstacles.isEmpty else { throw HostError("this member cannot be swapped yet") }
        say("this member can be swapped")
    }

    private static func check(_ arguments: [String]) throws -> SwapCheck {
        let environment: [String: String] = ServerCommand.environment()
        let parent: String = environment["TMPDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? "/var/tmp"
        let scratch: String = "\(parent)/martlet-check-swap-\(UInt64.random(in: 0 ... .max))"
        StopSignals.whenRaised {
            Files.remove(scratch)
            _exit(1)
        }
        try Files.ensureDirectory(scratch, mode: 0o700)
        defer { Files.remove(scratch) }
        return SwapCheck(arguments: arguments, environment: environment, scratch: scratch)
    }
}
