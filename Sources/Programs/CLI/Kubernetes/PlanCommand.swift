import ArgumentParser
import Documents
import Glibc
import History
import Host
import Objects
import Server
import Supervisor

struct PlanCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Show what would happen to pods, without changing anything.",
        discussion: """
            Runs admission, the controllers and the scheduler on a copy of the cluster until they \
            settle, and lists the findings that the change would add. Exits with 0 if everything \
            would settle, and with 1 if not.
            """)

    @Option(
        name: .shortAndLong, parsing: .unconditionalSingleValue,
        help: "Manifests to apply: a file, a folder, or - for standard input; repeatable.",
        completion: .file())
    var filename: [String] = []

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Take the manifests from this kustomization; needs kubectl or kustomize.",
            valueName: "folder"), completion: .directory)
    var kustomize: String?

    @Flag(help: "Exit with 1 also if the change would add a finding.")
    var strict: Bool = false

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

    @OptionGroup var output: OutputFlag

    @OptionGroup var connection: APIConnectionOptions

    func validate() throws {
        if kustomize != nil, !filename.isEmpty || recursive {
            throw ValidationError("-k does not go with -f or -R")
        }
        if recursive, filename.isEmpty { throw ValidationError("-R needs -f") }
        let hasManifests = !filename.isEmpty || kustomize != nil
        if !hasManifests, drain.isEmpty, lose == nil {
            throw ValidationError("give -f, --drain or --lose, or -k for a kustomization")
        }
        let options: Int = [delete, fieldManager != nil, helmRelease != nil].count { $0 }
        guard options <= (hasManifests ? 1 : 0) else {
            throw ValidationError(
                "-f or -k takes at most one of --delete, --field-manager and --helm-release")
        }
    }

    func perform() async throws {
        let items: [JSON] = try await manifests()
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
        output.print(report) { Self.lines(report).map(ChangeText.printable) }
        if report["settles"] != true || strict && report["findings"]?[0] != nil {
            throw ExitCode(1)
        }
    }

    private func manifests() async throws -> [JSON] {
        guard let folder = kustomize else {
            return try filename.flatMap { try ApplyCommand.objects(in: $0, recursive: recursive) }
        }
        // The same version as in `kubectl apply -k` comes first.
        for (name, verb) in [("kubectl", "kustomize"), ("kustomize", "build")] {
            guard let program = HostProgram.find(name) else { continue }
            let built = try await HostProgram.run(program, [verb, "--", folder])
            guard built.status == 0 else {
                throw HostError(
                    "\(name) \(verb) failed: \(ChangeText.printable(built.errorText))")
            }
            do { return try Manifests.parse(built.output) } catch {
                throw HostError("\(folder): \(ChangeText.printable(error.message))")
            }
        }
        throw HostError("-k needs kubectl or kustomize, and neither is installed")
    }

    private static func lines(ofFinding finding: JSON) -> [String] {
        var lines = ["finding: \(ChangeText.text(finding["message"]))"]
        lines += (finding["evidence"]?.elements ?? []).map { "  \(ChangeText.text($0))" }
        lines += (finding["symptoms"]?.elements ?? []).map {
            "  so \(ChangeText.text($0["message"]))"
        }
        return lines + ["  next: " + hinted(ChangeText.text(finding["nextStep"]))]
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
        let findings: [JSON] = report["findings"]?.elements ?? []
        lines += findings.flatMap(Self.lines(ofFinding:))
        lines += (report["warnings"]?.elements ?? []).map { "warning: \($0.stringValue ?? "")" }
        lines += (report["notes"]?.elements ?? []).map { "note: \($0.stringValue ?? "")" }
        lines += (report["assumptions"]?.elements ?? []).map { "assumed: \($0.stringValue ?? "")" }
        let settles = report["settles"] == true
        guard !findings.isEmpty else {
            return lines + [settles ? "everything settles" : "not everything settles"]
        }
        let verdict = settles ? "the cluster settles, but" : "not everything settles, and"
        return lines + ["\(verdict) the change adds \(counted(findings.count, "finding"))"]
    }
}

/// `martlet plan-worker`: started by `martlet server`, never by hand.
struct PlanWorkerCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: PlanProcess.name, abstract: "Compute one plan.", shouldDisplay: false)

    @Option var serviceCidr: String
    @Option var admission: String?
    @Option var schedulerFile: String?
    @Flag var localStorage: Bool = false

    func perform() async throws {
        let report: String = try await PlanProcess.run(
            serviceRange: serviceCidr, admission: admission, schedulerFile: schedulerFile,
            hasLocalStorage: localStorage)
        say(report)
        // Releasing the copy object by object would only take time.
        _exit(0)
    }
}
