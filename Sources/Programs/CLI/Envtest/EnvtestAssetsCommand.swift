import ArgumentParser
import Host
import HostFiles
import Inspection
import Supervisor

/// `martlet envtest-assets`: the folder that `KUBEBUILDER_ASSETS` names.
struct EnvtestAssetsCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "envtest-assets", abstract: "Make a folder for envtest's KUBEBUILDER_ASSETS.",
        discussion: """
            Links etcd and kube-apiserver to this program, and kubectl to the one in PATH. Prints \
            the folder's path. In a test run, \(APIServerFlags.nodesVariable)=N adds the \
            controllers, the scheduler and N simulated nodes.
            """)

    @Argument(
        help: ArgumentHelp("The folder; it is made if it is missing.", valueName: "dir"),
        completion: .directory)
    var folder: String

    func validate() throws {
        if folder.isEmpty { throw ValidationError("the folder's name is empty") }
    }

    func perform() async throws {
        _ = try OutputPath.folder(folder)
        let (path, program) = (DataDirectory(folder).path, try executablePath())
        let links: [String] = StandIn.allCases.map { "\(path)/\($0.rawValue)" }
        try Files.makeDirectories(path, mode: 0o755)
        for link in links { try Self.requireReplaceable(link, by: program) }
        for link in links { try Self.link(link, to: program) }
        if !Files.exists(path + "/kubectl"),
            let kubectl: String = HostProgram.find("kubectl").flatMap(Files.resolved)
        {
            try Self.link(path + "/kubectl", to: kubectl)
        }
        say(path)
    }

    /// Only a link to nothing or to a Martlet gives way: the folder may hold the real programs.
    private static func requireReplaceable(_ path: String, by program: String) throws {
        guard let target: String = try Files.resolvedIfPresent(path) else { return }
        let isMartlet: Bool =
            target == program || target.split(separator: "/").last?.hasPrefix("martlet") == true
        guard isMartlet, Files.linkTarget(path) != nil else {
            throw HostError(
                "\(path) is not a link to martlet: remove it, or name another folder")
        }
    }

    /// In one step, because suites that run side by side may share the folder.
    private static func link(_ path: String, to target: String) throws {
        let temporary: String = "\(path).\(UInt64.random(in: .min ... .max))"
        try Files.symbolicLink(temporary, to: target)
        defer { Files.remove(temporary) }
        try Files.rename(temporary, to: path)
    }
}
