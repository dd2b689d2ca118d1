import ArgumentParser
import Documents
import Host

struct DiffCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff", abstract: "Show what changed between two revisions or times.",
        discussion: "Compares the whole cluster unless -n or the context names a namespace.")

    @Option(help: "A revision, a duration ago such as 10m, or a time as 2026-01-02T15:04:05Z.")
    var from: String

    @Option(help: "The end, in the same forms (default: now).")
    var to: String?

    @Flag(name: [.customShort("A"), .long], help: "Compare the whole cluster.")
    var allNamespaces: Bool = false

    @Flag(help: "List the objects without their fields.")
    var summary: Bool = false

    @OptionGroup var output: ChangeOutputOptions
    @OptionGroup var connection: APIConnectionOptions

    func validate() throws {
        if allNamespaces, connection.namespace != nil {
            throw ValidationError("-n or -A, not both")
        }
        if summary, output.showSecrets || !output.format.isText {
            throw ValidationError("--summary goes with neither --output nor --show-secrets")
        }
    }

    func perform() async throws {
        let api = try await APIConnection(connection)
        var query: [String: String] = ["showSecrets": String(output.showSecrets)]
        query["from"] = try MomentArgument.zoned(from)
        query["to"] = try to.map(MomentArgument.zoned)
        query["namespace"] = allNamespaces ? nil : api.namespace
        let result: JSON = try await api.call("GET", "/martlet/v1/diff", query)
        output.print(result) { lines(result) }
    }

    private func lines(_ result: JSON) -> [String] {
        let changes: [JSON] = result["items"]?.elements ?? []
        var out: [String] = []
        let direct: Int = changes.prefix { $0["user"] != nil }.count
        for (index, change) in changes.enumerated() {
            if index == direct, index > 0 { out.append("\nother changes, such as by controllers:") }
            var line: String = ChangeText.heading(change, ChangeText.text(change["operation"]))
            if index < direct {
                if change["operation"] == "created" { line += ", last written" }
                line += " by \(ChangeText.text(change["user"])) at \(ChangeText.time(change))"
            }
            out.append(line)
            if !summary { out += ChangeText.diff(change) }
        }
        func point(_ key: String) -> String {
            let json: JSON = result[key] ?? .null
            return "\(key) revision \(ChangeText.text(json["revision"])) (\(ChangeText.time(json)))"
        }
        out.append("\(counted(changes.count, "object")) changed \(point("from")) \(point("to"))")
        return out + ChangeText.notes(result)
    }
}
