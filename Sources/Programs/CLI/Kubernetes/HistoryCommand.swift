import ArgumentParser
import Documents
import Glibc

/// `KIND/NAME` or `KIND NAME`.
struct ObjectArgument: ParsableArguments {
    @Argument(help: ArgumentHelp("The object, such as configmap/settings.", valueName: "kind/name"))
    var object: [String]

    static func query(_ words: [String]) throws(ValidationError) -> [String: String] {
        let parts: [Substring] = words.flatMap { $0.split(separator: "/") }
        guard parts.count == 2 else {
            throw ValidationError("name one object as KIND/NAME, such as configmap/settings")
        }
        return ["resource": String(parts[0]), "name": String(parts[1])]
    }

    func validate() throws { _ = try Self.query(object) }
}

struct HistoryCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "history", abstract: "List the changes of an object, even a deleted one.")

    @OptionGroup var object: ObjectArgument

    @Flag(help: "Show the old and new values, and each status write.")
    var diff: Bool = false

    @Flag(help: "Leave out changes of the status alone.")
    var hideStatus: Bool = false

    @Option(help: "Show at most this many changes, the most recent ones.")
    var limit: Int = 500

    @OptionGroup var output: ChangeOutputOptions
    @OptionGroup var connection: APIConnectionOptions

    func perform() async throws {
        let api = try await APIConnection(connection)
        var query: [String: String] = try ObjectArgument.query(object.object)
        query["namespace"] = api.namespace
        query["limit"] = String(limit)
        query["hideStatus"] = String(hideStatus)
        query["showSecrets"] = String(output.showSecrets)
        let result: JSON = try await api.call("GET", "/martlet/v1/history", query)
        output.print(result) { lines(result) }
    }

    private func lines(_ result: JSON) -> [String] {
        let changes: [JSON] = (result["items"]?.elements ?? []).reversed()
        let showsValues: Bool = diff || output.showSecrets
        let rows: [[String]] =
            [["REVISION", "TIME", "USER", "CHANGE", "FIELDS"]]
            + HistoryRows.rows(changes, foldsStatus: !showsValues && isatty(STDOUT_FILENO) == 1)
        let printed: [String] = table(rows).split(separator: "\n").map(String.init)
        var out: [String] = Array(printed.prefix(1))
        for (line, change) in zip(printed.dropFirst(), changes) {
            out.append(line)
            if showsValues { out += ChangeText.diff(change) }
        }
        if result["continue"] != nil { out.append("note: there are older changes; raise --limit") }
        if changes.first?["operation"] == "retained" {
            let time: String = ChangeText.time(result["oldest"] ?? .null)
            out.append("note: earlier changes have expired; the oldest time available is \(time)")
        }
        return out + (showsValues ? ChangeText.notes(result) : [])
    }
}
