import ArgumentParser
import Basics
import Host
import RemoteStore
import Store
import Supervisor

/// `martlet store`: the store's client, and its maintenance.
struct StoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store", abstract: "Read, write and administer the store.",
        subcommands: [
            StoreGet.self, StorePut.self, StoreDelete.self, StoreWatch.self, StoreCompact.self,
            StoreStatusCommand.self, StoreMember.self, StoreTransferLeader.self, StoreSnapshot.self,
            StoreRecover.self, StoreImport.self, StoreExport.self, StoreCheckSwap.self,
            StoreScrub.self, StoreDefrag.self, StoreAlarm.self,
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
    @Option(help: "Revision to read at; 0 is the newest.") var rev: Int64 = 0
    @Option(help: "Maximum number of keys; 0 for no limit.") var limit: Int64 = 0
    @Flag(help: "Read the replica's local state, which may be stale.") var serializable = false

    func validate() throws {
        if keysOnly, printValueOnly {
            throw ValidationError("--keys-only or --print-value-only, not both")
        }
    }

    func perform(on connection: StoreConnection) async throws {
        let store = connection.store
        var request = RangeRequest(keyRange(key, prefix: prefix), limit: limit, revision: rev)
        request.keysOnly = keysOnly
        request.isSerializable = serializable
        for found in try await store.rangeOrCopy(request).keyValues {
            if !printValueOnly { printBytes(found.key) }
            if !keysOnly { printBytes(found.value) }
        }
    }
}

func keyRange(_ key: String, prefix: Bool) -> KeyRange {
    prefix ? .prefix(Bytes(key.utf8)) : .key(Bytes(key.utf8))
}

struct StorePut: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "put", abstract: "Write a key.",
        discussion: """
            With --stdin, reads `KEY VALUE` lines and prints one result per line. It exits with 1 \
            if any of them has failed.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument var key: String?
    @Argument var value: String?
    @Option(help: "Lease id to attach, in hexadecimal.") var lease: String?
    @Flag(help: "Read lines `KEY VALUE` from standard input.") var stdin = false

    func validate() throws {
        guard stdin ? key == nil : value != nil else {
            throw ValidationError("give KEY and VALUE, or --stdin")
        }
        guard lease == nil || lease.flatMap({ Int64($0, radix: 16) }) != nil else {
            throw ValidationError("--lease is a hexadecimal number")
        }
    }

    func perform(on connection: StoreConnection) async throws {
        let store = connection.store
        if let key, let value {
            try await put(store, Bytes(key.utf8), Bytes(value.utf8))
            print("OK")
            return
        }
        var (lines, written): (Int, Int) = (0, 0)
        while let line = readLine() {
            lines += 1
            let parts = line.split(separator: " ", maxSplits: 1)
            guard parts.count == 2 else {
                say("error: a line is KEY VALUE")
                continue
            }
            do {
                try await put(store, Bytes(parts[0].utf8), Bytes(parts[1].utf8))
                written += 1
                say("OK")
            } catch let error as StoreError {
                let isRefusal: Bool = error == .outOfService
                say("error: \(isRefusal ? await connection.refusals() : error.message)")
            }
        }
        guard written == lines else {
            throw HostError("\(lines - written) of \(counted(lines, "line")) failed")
        }
    }

    private func put(_ store: RemoteStore, _ key: Bytes, _ value: Bytes) async throws {
        let id = lease.flatMap { Int64($0, radix: 16) } ?? 0
        let operation = Operation.put(PutRequest(key: key, value: value, lease: id))
        _ = try await store.transaction(TransactionRequest(success: [operation]))
    }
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
