import ArgumentParser
import Basics
import Documents
import Glibc
import Host
import Supervisor

struct DashboardCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "dashboard", abstract: "Print a sign-in link for the dashboard, and open it.",
        discussion: "The link works once, within five minutes, and carries your own permissions.")

    @OptionGroup var operand: ClusterOperand

    @Flag(help: "Only print the link.")
    var noBrowser: Bool = false

    @OptionGroup var flags: APIConnectionOptions

    private var connection: APIConnectionOptions {
        APIConnectionOptions(place: operand.or(flags.place), client: flags.client)
    }

    func validate() throws {
        try operand.check(against: flags.place)
        try connection.validate()
    }

    func perform() async throws {
        let api = try await APIConnection(connection)
        say(try await link(api))
        let display: String? =
            Kubeconfig.variable("DISPLAY") ?? Kubeconfig.variable("WAYLAND_DISPLAY")
        if !noBrowser, display != nil { try await open(try await link(api)) }
    }

    private func link(_ api: APIConnection) async throws -> String {
        let result: JSON = try await api.call("POST", "/dashboard/api/links")
        let code: String = PercentCoding.encode(result["code"]?.stringValue ?? "")
        let filter: String = api.namespace.map { "&ns=" + PercentCoding.encode($0) } ?? ""
        let server: String = try PublishedAPI.fromEnvironment()?.url(for: api.server) ?? api.server
        return "\(server)/dashboard/#/?code=\(code)\(filter)"
    }

    /// Goes through a private file, because other users can read a process's arguments.
    private func open(_ link: String) async throws {
        guard let home = Kubeconfig.variable("XDG_RUNTIME_DIR") ?? Kubeconfig.variable("HOME")
        else { return }
        let path: String = home + "/martlet-dashboard.html"
        let page: String = "<meta http-equiv=\"refresh\" content=\"0;url=\(link)\">\n"
        try Files.save(path, text: page, mode: 0o600)
        let script: String = "xdg-open \"$0\" </dev/null >/dev/null 2>&1 &"
        _ = try await HostProgram.run("/bin/sh", ["-c", script, path])
    }
}
