import ArgumentParser
import Documents
import Glibc
import Host
import Supervisor

struct UndoCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo",
        abstract: "Revert an edit or a deletion, or rewind a namespace or the cluster.",
        discussion: """
            With KIND/NAME, reverts the object's last edit, or restores it; a namespace or a \
            definition comes back with its contents. With --to, puts a namespace or the cluster \
            back in one commit. With --change, takes back one line of `martlet changes`. \
            With none of them, lists your last actions and the commands that take them back.
            """)

    @Argument(help: ArgumentHelp("The object, such as configmap/settings.", valueName: "kind/name"))
    var object: [String] = []

    @Option(help: "Go back to the object as it was at this revision.")
    var toRevision: Int64?

    @Option(
        help: "Rewind to a duration ago (10m), a revision, or a local (14:05) or RFC 3339 time.")
    var to: String?

    @Flag(name: [.customShort("A"), .long], help: "With --to, rewind the whole cluster.")
    var allNamespaces: Bool = false

    @Option(help: ArgumentHelp("Take back the action with this revision.", valueName: "revision"))
    var change: Int64?

    @Flag(help: "Also remove the objects that are newer, and allow the loss of their data.")
    var prune: Bool = false

    @Flag(help: "Also take back what programs in pods wrote, apart from leader locks and statuses.")
    var includePrograms: Bool = false

    @Option(help: ArgumentHelp("Leave this out of a rewind; repeatable.", valueName: "kind[/name]"))
    var exclude: [String] = []

    @Flag(help: "Evict the pods that would keep old values, an old template or a dead token.")
    var restart: Bool = false

    @Flag(help: "Do not check the result in a trial run.")
    var noCheck: Bool = false

    @Flag(name: .shortAndLong, help: "Do not ask.")
    var yes: Bool = false

    @Flag(help: "Only show what would change.")
    var dryRun: Bool = false

    @OptionGroup var output: ChangeOutputOptions
    @OptionGroup var connection: APIConnectionOptions

    private var modes: Int { [!object.isEmpty, to != nil, change != nil].count { $0 } }

    func validate() throws {
        // A script that has lost its argument must not take the list for a success.
        let flags: [Bool] = [yes, dryRun, prune, restart, noCheck, includePrograms]
        if modes == 0, !flags.contains(true), toRevision == nil, exclude.isEmpty { return }
        guard modes == 1 else {
            throw ValidationError("give exactly one of KIND/NAME, --to and --change")
        }
        guard toRevision == nil || !object.isEmpty else {
            throw ValidationError("--to-revision needs KIND/NAME; --to rewinds a namespace")
        }
        guard !allNamespaces || change != nil || (to != nil && connection.namespace == nil) else {
            throw ValidationError("-A goes with --to, in place of -n")
        }
        if restart, noCheck { throw ValidationError("--restart does not go with --no-check") }
        guard !object.isEmpty else { return }
        let kind: String = try ObjectArgument.query(object)["resource"]?.lowercased() ?? ""
        let isNamespace: Bool = ["ns", "namespace", "namespaces"].contains(kind)
        let hasData: Bool = ["sts", "statefulset", "pv", "persistentvolume"].contains {
            kind.hasPrefix($0)
        }
        guard isNamespace || hasData || !prune else {
            throw ValidationError(
                "--prune goes with --to, --change, or a namespace, StatefulSet, claim or volume")
        }
    }

    func perform() async throws {
        let api = try await APIConnection(connection)
        guard modes > 0 else { return try await listOwnActions(api) }
        var query: [String: String] = try selection(api)
        let path: String = "/martlet/v1/" + (object.isEmpty ? "rewind" : "undo")
        if change != nil, let namespace: String = connection.namespace {
            try await requireChange(query, within: namespace, api)
        }
        query["check"] = String(!noCheck)
        var restarts: [JSON]?
        if dryRun || !yes {
            query["dryRun"] = "true"
            let preview: JSON = try await api.call("POST", path, query)
            output.print(preview) { lines(preview, tense: "will be ") }
            if dryRun || preview["items"] == [] { return }
            try requireConfirmation()
            let pods: [JSON] = preview["restarts"]?.elements ?? []
            let question: String = "Restart \(counted(pods.count, "pod")) too?"
            restarts = restart || (!pods.isEmpty && agrees(question)) ? pods : []
            query["dryRun"] = nil
            query["check"] = nil
            query["plan"] = preview["plan"]?.stringValue
            // A duration would count from the answer to the question.
            if to != nil { query["to"] = preview.path("to", "revision")?.description }
        }
        let result: JSON = try await api.call("POST", path, query)
        let count: String = counted(result["items"]?.elements.count ?? 0, "object")
        output.print(result) { (yes ? lines(result, tense: "") : []) + ["\(count) written"] }
        try await evict(restarts ?? (restart ? result["restarts"]?.elements ?? [] : []), api)
    }

    /// An action is taken back whole, so `-n` can only confirm where that happens.
    private func requireChange(
        _ selection: [String: String], within namespace: String, _ api: APIConnection
    ) async throws {
        let query = selection.merging(["dryRun": "true", "check": "false"]) { $1 }
        let preview: JSON = try await api.call("POST", "/martlet/v1/rewind", query)
        let homes: [String] = (preview["items"]?.elements ?? []).compactMap {
            $0["namespace"]?.stringValue
        }
        guard let other: String = homes.first(where: { !$0.isEmpty && $0 != namespace }) else {
            return
        }
        throw HostError(
            "nothing was undone: the action also changed the namespace"
                + " \(ChangeText.printable(other)); leave out -n to take back all of it")
    }

    private func listOwnActions(_ api: APIConnection) async throws {
        var query: [String: String] = ["mine": "true", "since": "0", "limit": "5"]
        query["namespace"] = allNamespaces ? nil : connection.namespace
        let result: JSON = try await api.call("GET", "/martlet/v1/changes", query)
        let user: String = ChangeText.text(result["user"] ?? .null)
        output.print(result) {
            let actions: [JSON] = result["items"]?.elements ?? []
            guard !actions.isEmpty else {
                return ["no actions of \(user) since \(ChangeText.time(result["since"] ?? .null))"]
            }
            return ["the last actions of \(user), newest first; nothing was undone"]
                + actions.flatMap(Self.paragraph)
        }
    }

    private static func paragraph(_ action: JSON) -> [String] {
        let homes: [String] = (action["objects"]?.elements ?? []).map {
            ChangeText.text($0["namespace"])
        }
        let place: String = Set(homes).subtracting([""]).sorted().joined(separator: ", ")
        return [
            "",
            "\(ChangeText.time(action))  \(ChangeText.text(action["command"]))"
                + (place.isEmpty ? "" : " in \(place)"),
            "  " + ChangesCommand.summary(of: action),
            "  undo: "
                + CommandWriter.current.martlet(
                    "undo --change \(ChangeText.text(action["revision"]))"),
        ]
    }

    /// An eviction respects disruption budgets, and spares a pod that has been replaced meanwhile.
    private func evict(_ pods: [JSON], _ api: APIConnection) async throws {
        var failures: [String] = []
        for pod in pods {
            let namespace: String = ChangeText.text(pod["namespace"])
            let name: String = ChangeText.text(pod["name"])
            let path: String = "/api/v1/namespaces/\(namespace)/pods/\(name)"
            var eviction: JSON = ["apiVersion": "policy/v1", "kind": "Eviction"]
            eviction["metadata"] = ["name": .string(name), "namespace": .string(namespace)]
            eviction.set(pod["uid"], at: "deleteOptions", "preconditions", "uid")
            do {
                _ = try await api.call("POST", path + "/eviction", body: eviction.bytes())
                if output.format.isText { say("pod/\(name) evicted (namespace \(namespace))") }
            } catch {
                failures.append("pod/\(name) in \(namespace): \(error)")
            }
        }
        guard !failures.isEmpty else { return }
        throw HostError(
            "the undo is done, but these were not restarted: " + failures.joined(separator: "; "))
    }

    private func selection(_ api: APIConnection) throws -> [String: String] {
        var query: [String: String] = object.isEmpty ? [:] : try ObjectArgument.query(object)
        query["showSecrets"] = String(output.showSecrets)
        query["toRevision"] = toRevision.map { String($0) }
        query["change"] = change.map { String($0) }
        query["to"] = try to.map(MomentArgument.zoned)
        if prune { query["prune"] = "true" }
        if includePrograms { query["includePrograms"] = "true" }
        if !exclude.isEmpty { query["exclude"] = exclude.joined(separator: ",") }
        guard change == nil else { return query }
        query["namespace"] = allNamespaces ? nil : api.namespace
        if allNamespaces { query["allNamespaces"] = "true" }
        guard to == nil || allNamespaces || api.namespace != nil else {
            throw HostError("say what to rewind: -n NAMESPACE, or -A for the whole cluster")
        }
        return query
    }

    private func lines(_ result: JSON, tense: String) -> [String] {
        let changes: [JSON] = result["items"]?.elements ?? []
        var out: [String] = []
        if let point: JSON = result["to"] {
            let place: String =
                "revision \(ChangeText.text(point["revision"])) (\(ChangeText.time(point)))"
            let command: String? = result["command"].map { ChangeText.text($0) }
            out.append(command.map { "taking back \($0), after \(place)" } ?? "back to \(place)")
            let differs: Bool = result["leftOut"]?.intValue ?? 0 > 0
            if changes.isEmpty {
                out.append(differs ? "what differs is not taken back" : "nothing to undo")
            }
        }
        let warnings: [JSON] = result["dataWarnings"]?.elements ?? []
        out +=
            tense.isEmpty
            ? warnings.map { "warning: " + ChangeText.text($0) } : ChangeText.consequences(result)
        out += ChangeText.writes(result, tense: tense)
        if yes || dryRun, !restart, result["restarts"]?.elements.isEmpty == false {
            out.append("note: --restart evicts such pods as part of an undo")
            if !dryRun {
                out.append("note: to restart them now, delete them; a second undo reverts this one")
            }
        }
        return out
    }
}
