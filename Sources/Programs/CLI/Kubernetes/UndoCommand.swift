import ArgumentParser
import Documents
import Glibc
import Host
import Supervisor

struct UndoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo",
        abstract: "Revert an edit or a deletion, or rewind a namespace or the cluster.",
        discussion: """
            With KIND/NAME, reverts the object's last edit, or restores it; a namespace or a \
            definition comes back with its contents. With --to, puts a namespace or the cluster \
            back in one commit. With --change, takes back one line of `martlet changes`.
            """)

    @Argument(help: ArgumentHelp("The object, such as configmap/settings.", valueName: "kind/name"))
    var object: [String] = []

    @Option(help: "Go back to the object as it was at this revision.")
    var toRevision: Int64?

    @Option(help: "Rewind to a duration ago such as 10m, a revision, or an RFC 3339 time.")
    var to: String?

    @Flag(name: [.customShort("A"), .long], help: "With --to, rewind the whole cluster.")
    var allNamespaces: Bool = false

    @Option(help: ArgumentHelp("Take back the action with this revision.", valueName: "revision"))
    var change: Int64?

    @Flag(help: "Also remove the objects that are newer.")
    var prune: Bool = false

    @Option(help: ArgumentHelp("Leave this out of a rewind; repeatable.", valueName: "kind[/name]"))
    var exclude: [String] = []

    @Flag(name: .shortAndLong, help: "Do not ask.")
    var yes: Bool = false

    @Flag(help: "Only show what would change.")
    var dryRun: Bool = false

    @OptionGroup var output: ChangeOutputOptions
    @OptionGroup var connection: APIConnectionOptions

    func validate() throws {
        let modes: Int = [!object.isEmpty, to != nil, change != nil].count { $0 }
        guard modes == 1 else {
            throw ValidationError("give exactly one of KIND/NAME, --to and --change")
        }
        guard toRevision == nil || !object.isEmpty else {
            throw ValidationError("--to-revision needs KIND/NAME; --to rewinds a namespace")
        }
        guard !allNamespaces || change != nil || (to != nil && connection.namespace == nil) else {
            throw ValidationError("-A goes with --to, in place of -n")
        }
        guard !object.isEmpty else { return }
        let kind: String = try ObjectArgument.query(object)["resource"]?.lowercased() ?? ""
        let isNamespace: Bool = ["ns", "namespace", "namespaces"].contains(kind)
        guard isNamespace || (!prune && exclude.isEmpty) else {
            throw ValidationError("--prune and --exclude go with --to, --change or a namespace")
        }
    }

    func run() async throws {
        try await reportingErrors {
            let api = try await APIConnection(connection)
            var query: [String: String] = try selection(api)
            let path: String = "/martlet/v1/" + (object.isEmpty ? "rewind" : "undo")
            if dryRun || !yes {
                query["dryRun"] = "true"
                let preview: JSON = try await api.call("POST", path, query)
                output.print(preview) { lines(preview, tense: "will be ") }
                if dryRun || preview["items"] == [] { return }
                try confirm()
                query["dryRun"] = nil
                query["plan"] = preview["plan"]?.stringValue
                // A duration would count from the answer to the question.
                if to != nil { query["to"] = preview.path("to", "revision")?.description }
            }
            let result: JSON = try await api.call("POST", path, query)
            let count: String = counted(result["items"]?.elements.count ?? 0, "object")
            output.print(result) { (yes ? lines(result, tense: "") : []) + ["\(count) written"] }
        }
    }

    private func selection(_ api: APIConnection) throws -> [String: String] {
        var query: [String: String] = object.isEmpty ? [:] : try ObjectArgument.query(object)
        query["showSecrets"] = String(output.showSecrets)
        query["toRevision"] = toRevision.map { String($0) }
        query["change"] = change.map { String($0) }
        query["to"] = to
        if prune { query["prune"] = "true" }
        if !exclude.isEmpty { query["exclude"] = exclude.joined(separator: ",") }
        guard change == nil else { return query }
        query["namespace"] = allNamespaces ? nil : api.namespace
        if allNamespaces { query["allNamespaces"] = "true" }
        guard to == nil || allNamespaces || api.namespace != nil else {
            throw CommandError("say what to rewind: -n NAMESPACE, or -A for the whole cluster")
        }
        return query
    }

    private func confirm() throws {
        let question: String = "Continue? [y/N] "
        _ = unsafe write(STDERR_FILENO, question, question.utf8.count)
        let answer: String = (readLine() ?? "").lowercased().filter { !$0.isWhitespace }
        guard answer == "y" || answer == "yes" else {
            throw CommandError("not confirmed, so nothing was changed; --yes skips the question")
        }
    }

    private func lines(_ result: JSON, tense: String) -> [String] {
        let changes: [JSON] = result["items"]?.elements ?? []
        var out: [String] = []
        if let point: JSON = result["to"] {
            let place: String =
                "revision \(ChangeText.text(point["revision"])) (\(ChangeText.time(point)))"
            let command: String? = result["command"].map { ChangeText.text($0) }
            out.append(command.map { "taking back \($0), after \(place)" } ?? "back to \(place)")
            if changes.isEmpty { out.append("nothing to undo") }
        }
        let words: [String: String] = [
            "created": "restored", "deleted": "removed", "replaced": "replaced",
        ]
        for change in changes {
            let word: String? = words[ChangeText.text(change["operation"])]
            out.append(ChangeText.heading(change, tense + (word ?? "reverted")))
            if changes.count == 1 || word == nil { out += ChangeText.diff(change) }
        }
        return out + ChangeText.notes(result)
    }
}
