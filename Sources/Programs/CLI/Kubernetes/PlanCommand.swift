import ArgumentParser
import Basics
import Documents
import Host
import Server
import Supervisor

struct PlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Show what would happen to pods, without changing anything.",
        discussion: """
            Runs admission, the controllers and the scheduler on a copy of the cluster until they \
            settle. Exits with 0 if everything would, and with 1 if not.
            """)

    @Option(
        name: .shortAndLong, parsing: .unconditionalSingleValue,
        help: "Manifests to apply: a file, a folder, or - for standard input; repeatable.")
    var filename: [String] = []

    @Flag(name: [.customShort("R"), .long], help: "Include subfolders.")
    var recursive: Bool = false

    @Flag(help: "Delete the objects of the manifests instead of applying them.")
    var delete: Bool = false

    @Option(help: ArgumentHelp("Apply as this manager, and not as kubectl.", valueName: "name"))
    var fieldManager: String?

    @Option(
        help: ArgumentHelp(
            "Take the manifests as the output of `helm template` for an upgrade of this release.",
            valueName: "name"))
    var helmRelease: String?

    @Option(help: ArgumentHelp("Drain this node; repeatable.", valueName: "node"))
    var drain: [String] = []

    @Option(help: ArgumentHelp("Lose the nodes with these labels.", valueName: "selector"))
    var lose: String?

    @Option(name: [.customShort("o", allowingJoined: true), .long], help: "Output format.")
    var output: ChangeOutputOptions.Format = .text

    @OptionGroup var connection: APIConnectionOptions

    func validate() throws {
        if filename.isEmpty, drain.isEmpty, lose == nil {
            throw ValidationError("give -f, --drain or --lose")
        }
        let options: Int = [delete, fieldManager != nil, helmRelease != nil].count { $0 }
        guard options <= (filename.isEmpty ? 0 : 1) else {
            throw ValidationError(
                "-f takes at most one of --delete, --field-manager and --helm-release")
        }
    }

    func run() async throws {
        var settles: Bool = false
        try await reportingErrors {
            let items: [JSON] = try filename.flatMap {
                try ApplyCommand.objects(in: $0, recursive: recursive)
            }
            let list: JSON = ["apiVersion": "v1", "kind": "List", "items": .array(items)]
            let api = try await APIConnection(connection)
            // A chart may have objects in other namespaces than its release.
            let enforces: Bool = connection.namespace != nil && helmRelease == nil
            var query: [String: String] = ["enforceNamespace": String(enforces)]
            (query["fieldManager"], query["helmRelease"]) = (fieldManager, helmRelease)
            if delete { query["delete"] = "true" }
            (query["namespace"], query["lose"]) = (api.namespace, lose)
            query["drain"] = drain.isEmpty ? nil : drain.joined(separator: ",")
            let report: JSON = try await api.call(
                "POST", "/martlet/v1/plan", query, body: list.bytes())
            // A server of release 0.3 would plan a plain apply instead.
            if report["warnings"] == nil, delete || fieldManager != nil || helmRelease != nil {
                throw CommandError("the server is too old for this kind of plan")
            }
            output.print(report) { Self.lines(report).map(ChangeText.printable) }
            settles = report["settles"] == true
        }
        if !settles { throw ExitCode(1) }
    }

    private static func lines(_ report: JSON) -> [String] {
        var lines: [String] = []
        for item in report["items"]?.elements ?? [] {
            let ready: [String] = ["before", "lowest", "after"].map {
                "\(item.path("ready", $0) ?? 0)"
            }
            let name: String = ["kind", "name"].compactMap { item[$0]?.stringValue }.joined(
                separator: "/")
            lines.append(
                "\(name.lowercased()) in \(item["namespace"]?.stringValue ?? ""): "
                    + "\(ready[0]) ready now, \(ready[1]) at the lowest, \(ready[2]) in the end")
            for pod in item["pods"]?.elements ?? [] {
                var line: String =
                    "  "
                    + ["effect", "name"].compactMap { pod[$0]?.stringValue }.joined(separator: " ")
                if pod["already"] == true { line += ", as now" }
                let nodes: [String] = ["from", "to"].compactMap { pod[$0]?.stringValue }
                if let first = nodes.first, let last = nodes.last {
                    line += first == last ? " on \(first)" : " from \(first) to \(last)"
                }
                lines.append(line + (pod["reason"]?.stringValue.map { ": " + $0 } ?? ""))
            }
            lines += (item["blocked"]?.elements ?? []).map { "  blocked: \($0.stringValue ?? "")" }
        }
        if lines.isEmpty { lines = ["no pod changes"] }
        lines += (report["warnings"]?.elements ?? []).map { "warning: \($0.stringValue ?? "")" }
        lines += (report["notes"]?.elements ?? []).map { "note: \($0.stringValue ?? "")" }
        lines += (report["assumptions"]?.elements ?? []).map { "assumed: \($0.stringValue ?? "")" }
        return lines + [report["settles"] == true ? "everything settles" : "not everything settles"]
    }
}

/// `martlet plan-worker`: started by `martlet server`, never by hand.
struct PlanWorkerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: PlanProcess.name, abstract: "Compute one plan.", shouldDisplay: false)

    @Option var serviceCidr: String
    @Option var schedulerFile: String?
    @Flag var localStorage: Bool = false

    func run() async throws {
        try await reportingErrors {
            try await PlanProcess.run(
                serviceRange: serviceCidr, schedulerFile: schedulerFile,
                hasLocalStorage: localStorage)
        }
    }
}
