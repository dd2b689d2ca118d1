import ArgumentParser
import Documents
import Glibc
import Supervisor

struct UndoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo",
        abstract: "Revert an object's last edit, or restore a deleted object or namespace.")

    @OptionGroup var object: ObjectArgument

    @Option(help: "Go back to the object as it was at this revision.")
    var toRevision: Int64?

    @Flag(name: .shortAndLong, help: "Do not ask.")
    var yes: Bool = false

    @Flag(help: "Only show what would change.")
    var dryRun: Bool = false

    @OptionGroup var output: ChangeOutputOptions
    @OptionGroup var connection: APIConnectionOptions

    func run() async throws {
        try await reportingErrors {
            let api = try await APIConnection(connection)
            var query: [String: String] = object.query
            query["namespace"] = api.namespace
            query["toRevision"] = toRevision.map { String($0) }
            query["showSecrets"] = String(output.showSecrets)
            if dryRun || !yes {
                query["dryRun"] = "true"
                let preview: JSON = try await api.call("POST", "/martlet/v1/undo", query)
                output.print(preview) { lines(preview, tense: "will be ") }
                if dryRun { return }
                try confirm()
                query["dryRun"] = nil
                query["plan"] = preview["plan"]?.stringValue
            }
            let result: JSON = try await api.call("POST", "/martlet/v1/undo", query)
            let count: String = counted(result["items"]?.elements.count ?? 0, "object")
            output.print(result) { (yes ? lines(result, tense: "") : []) + ["\(count) written"] }
        }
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
        for change in changes {
            let isRestored: Bool = change["operation"] == "created"
            out.append(ChangeText.heading(change, tense + (isRestored ? "restored" : "reverted")))
            if changes.count == 1 || !isRestored { out += ChangeText.diff(change) }
        }
        return out + ChangeText.notes(result)
    }
}
