import ArgumentParser
import Basics
import Documents
import Host
import PlainKeys
import RemoteStore
import Store
import Supervisor

/// `martlet store`: the store's client, and its maintenance.
struct StoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store", abstract: "Read, write and administer the store.",
        subcommands: [
            StoreGet.self, StorePut.self, StoreDelete.self, StoreUndo.self, StoreWatch.self,
            StoreCompact.self, StoreStatusCommand.self, StoreMember.self, StoreTransferLeader.self,
            StoreSnapshot.self, StoreRecover.self, StoreImport.self, StoreExport.self,
            StoreCheckSwap.self, StoreScrub.self, StoreDefrag.self, StoreAlarm.self,
        ])
}

/// Bytes and a newline on standard output, as they are.
func printBytes(_ bytes: Bytes) { StandardOutput.write(bytes + [0x0a]) }

struct StoreGet: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Print keys and their values.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Key, or prefix with --prefix.") var key: String
    @Flag(help: "Match all keys that start with KEY.") var prefix = false
    @Flag(help: "Print keys only.") var keysOnly = false
    @Flag(help: "Print values only.") var printValueOnly = false
    @Flag(help: "Print a JSON line per key: its revisions, and base64.") var json: Bool = false
    @Option(help: "Revision to read at; 0 is the newest.") var rev: Int64 = 0
    @Option(help: "Maximum number of keys; 0 for no limit.") var limit: Int64 = 0
    @Flag(help: "Read the replica's local state, which may be stale.") var serializable = false

    func validate() throws {
        if keysOnly, printValueOnly {
            throw ValidationError("--keys-only or --print-value-only, not both")
        }
        if json, printValueOnly { throw ValidationError("--json or --print-value-only, not both") }
    }

    func perform(on connection: StoreConnection) async throws {
        let store = connection.store
        var request = RangeRequest(keyRange(key, prefix: prefix), limit: limit, revision: rev)
        request.keysOnly = keysOnly
        request.isSerializable = serializable
        for found in try await store.rangeOrCopy(request).keyValues {
            if json {
                printBytes(KeyRecord.json(found, withValue: !keysOnly).bytes())
                continue
            }
            if !printValueOnly { printBytes(found.key) }
            if !keysOnly { printBytes(found.value) }
        }
    }
}

func keyRange(_ key: String, prefix: Bool) -> KeyRange {
    prefix ? .prefix(Bytes(key.utf8)) : .key(Bytes(key.utf8))
}

struct StoreDelete: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "del", abstract: "Delete keys and print their number.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument var key: String
    @Flag(help: "Match all keys that start with KEY.") var prefix = false

    func perform(on connection: StoreConnection) async throws {
        let store = connection.store
        let request = DeleteRangeRequest(keyRange(key, prefix: prefix))
        let answer = try await store.transaction(
            TransactionRequest(success: [.deleteRange(request)]))
        guard case .deleteRange(let deleted) = answer.responses.first else {
            throw HostError("the store gave no answer to the delete")
        }
        print(deleted.deleted)
    }
}

struct StoreWatch: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Print changes as they happen.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument var key: String
    @Flag(help: "Match all keys that start with KEY.") var prefix = false
    @Option(help: "First revision to print; 0 for new changes only.") var rev: Int64 = 0

    func perform(on connection: StoreConnection) async throws {
        let store = connection.store
        var request = WatchRequest(keyRange(key, prefix: prefix), startRevision: rev)
        var failures: Int = 0
        while !StandardOutput.isBroken {
            let began: MonotonicTime = .now()
            do throws(StoreError) { try await follow(&request, store) } catch {
                // Each third failure takes the channel to the next endpoint.
                failures =
                    MonotonicTime.now().milliseconds(since: began) > 5_000 ? 1 : failures + 1
                guard error.code == .unavailable, request.startRevision > 0, failures <= 20
                else { throw error }
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Prints until the stream or the output fails, and leaves in the request where to go on.
    private func follow(_ request: inout WatchRequest, _ store: RemoteStore)
        async throws(StoreError)
    {
        if request.startRevision == 0 {
            var newest = RangeRequest(.key(request.range.start))
            newest.countOnly = true
            request.startRevision = try await store.range(newest).revision + 1
        }
        let watch: any WatchStream = store.watch(request)
        while !StandardOutput.isBroken {
            let batch: WatchBatch = try await watch.next()
            for event in batch.events {
                say(event.kind == .put ? "PUT" : "DELETE")
                printBytes(event.keyValue.key)
                if event.kind == .put { printBytes(event.keyValue.value) }
            }
            request.startRevision = max(request.startRevision, batch.revision + 1)
        }
    }
}

struct StoreCompact: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "compact", abstract: "Discard history before a revision.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument var revision: Int64

    func perform(on connection: StoreConnection) async throws {
        _ = try await connection.store.compact(to: revision)
        print("compacted revision \(revision)")
    }
}
