import ArgumentParser
import Documents

struct ChangesCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "changes", abstract: "List who changed what, one line for each action.",
        discussion: """
            Covers the whole cluster unless -n or the context names a namespace. What controllers \
            did in response is left out. `martlet undo --change CHANGE` takes an action back.
            """)
    private static let objectsShownMax: Int = 4

    @Option(help: "A duration ago such as 10m, a revision, or a time as 2026-01-02T15:04:05Z.")
    var since: String = "1h"

    @Option(help: "The end, in the same forms (default: now).")
    var until: String?

    @Flag(name: [.customShort("A"), .long], help: "List the changes of the whole cluster.")
    var allNamespaces: Bool = false

    @Option(help: "Show at most this many changes, the most recent ones.")
    var limit: Int = 200

    @OptionGroup var output: OutputFlag

    @OptionGroup var connection: APIConnectionOptions

    func validate() throws {
        if allNamespaces, connection.namespace != nil {
            throw ValidationError("-n or -A, not both")
        }
    }

    func perform() async throws {
        let api = try await APIConnection(connection)
        var query: [String: String] = ["limit": String(limit)]
        query["since"] = try MomentArgument.zoned(since)
        query["until"] = try until.map(MomentArgument.zoned)
        query["namespace"] = allNamespaces ? nil : api.namespace
        let result: JSON = try await api.call("GET", "/martlet/v1/changes", query)
        output.print(result) { lines(result, namesNamespaces: query["namespace"] == nil) }
    }

    private func lines(_ result: JSON, namesNamespaces: Bool) -> [String] {
        var rows: [[String]] = [["CHANGE", "TIME", "USER", "COMMAND"]]
        rows[0] += (namesNamespaces ? ["NAMESPACE"] : []) + ["OBJECTS"]
        for action in (result["items"]?.elements ?? []).reversed() {
            let objects: [JSON] = action["objects"]?.elements ?? []
            let spaces: [String] = Set(objects.map { ChangeText.text($0["namespace"]) })
                .subtracting([""]).sorted()
            var row: [String] = [ChangeText.text(action["revision"]), ChangeText.time(action)]
            row += [ChangeText.text(action["user"]), ChangeText.text(action["command"])]
            if namesNamespaces {
                row.append(spaces.count > 1 ? "(\(spaces.count))" : spaces.first ?? "-")
            }
            rows.append(row + [Self.summary(of: action)])
        }
        var out: [String] = [table(rows)]
        if rows.count == 1 {
            out = ["no changes since \(ChangeText.time(result["since"] ?? .null))"]
        }
        if let revision: JSON = result["continue"] {
            out.append("note: there may be older changes; --until \(revision) lists them")
        }
        return out + ChangeText.notes(result)
    }

    /// Helm's own records are named only if nothing else changed.
    static func summary(of action: JSON) -> String {
        let objects: [JSON] = action["objects"]?.elements ?? []
        let count: Int64 = action["count"]?.intValue ?? 0
        let own: [JSON] = objects.filter { $0["helmRecord"] != true }
        let listed: [JSON] = own.isEmpty ? objects : own
        var parts: [String] = listed.prefix(Self.objectsShownMax).map { object in
            let paths: [String] = (object["paths"]?.elements ?? []).map { ChangeText.text($0) }
            let detail: String =
                paths.prefix(2).joined(separator: ", ") + (paths.count > 2 ? ", ..." : "")
            let isUpdate: Bool = object["operation"] == "updated" && listed.count == 1
            return "\(ChangeText.text(object["operation"])) \(ChangeText.name(object))"
                + (isUpdate && !paths.isEmpty ? " (\(detail))" : "")
        }
        let rest: Int = Int(clamping: count) - (objects.count - listed.count) - parts.count
        if rest > 0 { parts.append("and \(rest) more") }
        return parts.joined(separator: ", ") + (action["program"] == true ? " [program]" : "")
    }
}
