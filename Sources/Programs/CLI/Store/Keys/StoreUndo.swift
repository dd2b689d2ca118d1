import ArgumentParser
import Basics
import Host
import PlainKeys
import RemoteStore
import Store
import Supervisor

struct StoreUndo: StoreClientCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "undo", abstract: "Set the keys under a prefix back to an earlier state.",
        discussion: """
            Shows what would change, and asks. It overwrites nothing that is written after the \
            preview. For Kubernetes objects, use `martlet undo`.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Set back all keys that start with this.") var prefix: String

    @Option(
        help: ArgumentHelp(
            "A revision, a duration ago (10m), or a local (14:05) or RFC 3339 time.",
            valueName: "when"))
    var to: String?

    @Option(
        help: ArgumentHelp(
            "Read the earlier state from this file; without --to, its newest.",
            valueName: "snapshot"), completion: .file())
    var from: String?

    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false

    func validate() throws {
        guard to != nil || from != nil else {
            throw ValidationError("give --to, or --from for the state of a snapshot")
        }
        _ = try to.map(MomentArgument.moment)
    }

    func perform(on connection: StoreConnection) async throws {
        // Reads outlast an election, so that it does not end a long undo.
        let store = RemoteStore(channel: connection.channel, patienceMilliseconds: 5_000)
        let finder = UndoTarget.Finder(Bytes(prefix.utf8), store: store, connection: connection)
        let target: UndoTarget
        var undo: PrefixUndo
        let preview: PrefixUndo.Preview
        do {
            try ReservedPrefix.refuse(within: finder.prefix)
            target = try await finder.find(try to.map(MomentArgument.moment), in: from)
            undo = PrefixUndo(
                prefix: finder.prefix, to: target.pages, from: try await finder.newestRevision(),
                writer: try await BatchWriter(asking: store))
            preview = try await undo.preview()
        } catch let reserved as ReservedPrefix {
            throw refusal(reserved)
        }
        for line in target.lines + UndoText.lines(of: preview) { say(line) }
        guard preview.writes > 0 else { return try requireNoneSkipped(preview) }
        if !yes { try requireConfirmation() }
        let reverse: String =
            "to undo this and all later writes: " + command(to: undo.revision, from: nil)
        // It comes first in case the command is interrupted between two batches.
        if preview.batches > 1 { say(reverse) }
        do { try await undo.apply(preview) } catch {
            if undo.written + undo.uncertain > 0 {
                if preview.batches == 1 { say(reverse) }
                say("to finish it: " + command(to: target.revision, from: from))
            }
            throw UndoText.failure(
                await reason(for: error, connection), written: undo.written,
                uncertain: undo.uncertain, of: preview.writes)
        }
        say("\(counted(undo.written, "key")) set back; the store is at revision \(undo.reached)")
        if preview.batches == 1 { say(reverse) }
        try requireNoneSkipped(preview)
    }

    private func requireNoneSkipped(_ preview: PrefixUndo.Preview) throws(HostError) {
        guard let skipped: Int = preview.counts[.skip] else { return }
        throw HostError(
            "the undo is partial: it has left \(counted(skipped, "key")) with a lease alone",
            kind: .incomplete)
    }

    private func refusal(_ reserved: ReservedPrefix) -> HostError {
        let isWider: Bool = prefix.utf8.count < reserved.rawValue.utf8.count
        let owner: String = reserved == .kubernetes ? "Kubernetes" : "Martlet"
        return HostError(
            "the keys under \(reserved.rawValue) belong to \(owner); "
                + (isWider ? "name a prefix without them, or " : "")
                + "use `martlet undo` for Kubernetes objects"
                + (reserved == .martlet ? " and `martlet config undo` for settings" : ""))
    }

    private func reason(for error: any Error, _ connection: StoreConnection) async -> String {
        if let conflict = error as? PrefixUndo.Conflict {
            // The store also fails a guard whose revision is compacted.
            let key: String =
                conflict.key.map(UndoText.name) ?? "a key under the prefix, or its history,"
            return "\(key) has changed since the preview; run the undo again to see how"
        }
        let message: String = await connection.explained(error).message
        guard let refusal = error as? StoreError else { return message }
        guard refusal.code == .tooLarge || refusal == .tooManyOperations else { return message }
        return "\(message); raise the server's --max-request-bytes or --max-txn-ops"
    }

    /// Returns an undo of the same prefix that can be pasted, but for a password.
    private func command(to revision: Int64, from snapshot: String?) -> String {
        let user: String? = connection.user.map { $0.prefix { $0 != ":" } + ":PASSWORD" }
        let flags: KeyValuePairs<String, String?> = [
            "--from": snapshot, "--endpoints": connection.endpoints, "--cacert": connection.cacert,
            "--cert": connection.cert, "--key": connection.key, "--user": user,
        ]
        let words: [String] =
            flags.flatMap { name, value in value.map { [name, $0] } ?? [] }
            + (prefix.hasPrefix("-") ? ["--", prefix] : [prefix])
        return
            ([CommandWriter.current.martlet("store undo --to \(revision)")]
            + words.map(shellQuoted)).joined(separator: " ")
    }
}
