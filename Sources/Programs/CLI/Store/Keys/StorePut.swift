import ArgumentParser
import Basics
import Glibc
import Host
import PlainKeys
import RemoteStore
import Store
import Supervisor

struct StorePut: StoreClientCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "put", abstract: "Write a key.",
        discussion: """
            With --stdin, reads `KEY VALUE` lines and prints one result per line, or loads the \
            output of `dump export` or `store get --json` in batches. It exits with 1 if a line \
            has failed.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument var key: String?
    @Argument var value: String?
    @Option(help: "Lease id to attach, in hexadecimal.") var lease: String?

    @Option(
        help: ArgumentHelp(
            "Write only if the key has this mod_revision; 0 if it must be absent.", valueName: "n"))
    var ifRevision: Int64?

    @Flag(help: "Read lines `KEY VALUE`, or exported keys, from standard input.")
    var stdin: Bool = false

    private var leaseID: Int64? { lease.flatMap { Int64($0, radix: 16) } }

    func validate() throws {
        guard stdin ? key == nil : value != nil else {
            throw ValidationError("give KEY and VALUE, or --stdin")
        }
        guard lease == nil || leaseID != nil else {
            throw ValidationError("--lease is a hexadecimal number")
        }
        if stdin, ifRevision != nil {
            throw ValidationError("--if-revision does not go with --stdin")
        }
        if let ifRevision, ifRevision < 0 {
            throw ValidationError("--if-revision is a key's mod_revision, or 0 for an absent key")
        }
    }

    func perform(on connection: StoreConnection) async throws {
        if let key, let value {
            try await put(connection.store, Bytes(key.utf8), Bytes(value.utf8))
            print("OK")
            return
        }
        var input = InputLines()
        var first: Bytes? = try Self.line(of: &input).map(UserFile.utf8)
        while first?.isEmpty == true { first = try Self.line(of: &input) }
        guard let first else { return }
        if KeyRecord.begins(first) {
            try await load(first, &input, connection)
        } else {
            try await putEach(first, &input, connection)
        }
    }

    private static func line(of input: inout InputLines) throws(HostError) -> Bytes? {
        do { return try input.next() } catch { throw error.prefixed("line \(input.number + 1)") }
    }

    private func put(_ store: RemoteStore, _ key: Bytes, _ value: Bytes) async throws {
        var request = TransactionRequest(
            success: [.put(PutRequest(key: key, value: value, lease: leaseID ?? 0))])
        if let ifRevision {
            var probe = RangeRequest(.key(key))
            probe.keysOnly = true
            request.compares = [Compare(.key(key), .equal, .modRevision(ifRevision))]
            request.failure = [.range(probe)]
        }
        let response: TransactionResponse = try await store.transaction(request)
        guard let ifRevision, !response.succeeded else { return }
        guard case .range(let found)? = response.responses.first else {
            throw HostError("nothing was written: the key is not at revision \(ifRevision)")
        }
        let state: String = found.keyValues.first.map { "\($0.modRevision)" } ?? "0 (absent)"
        throw HostError("nothing was written: the key is at revision \(state), not \(ifRevision)")
    }

    /// Answers each line before it reads the next, so that a program can use it as a session.
    private func putEach(_ first: Bytes, _ input: inout InputLines, _ connection: StoreConnection)
        async throws
    {
        var written: Int = 0
        var next: Bytes? = first
        let skipped: Int = input.number - 1
        while let line: Bytes = next {
            guard !KeyRecord.begins(line) else {
                throw HostError(
                    "line \(input.number) is JSON, but the first line is not; the lines before it"
                        + " were taken as KEY VALUE, and no later ones")
            }
            let parts: [ArraySlice<UInt8>] = line.split(separator: UInt8(ascii: " "), maxSplits: 1)
            do {
                guard parts.count == 2 else {
                    throw StoreError(.invalid, "line \(input.number) is not KEY VALUE")
                }
                try await put(connection.store, Bytes(parts[0]), Bytes(parts[1]))
                written += 1
                say("OK")
            } catch let error as StoreError {
                let isRefusal: Bool = error == .outOfService
                say("error: \(isRefusal ? await connection.refusals() : error.message)")
            }
            next = try Self.line(of: &input)
        }
        let lines: Int = input.number - skipped
        guard written == lines else {
            throw HostError("\(lines - written) of \(counted(lines, "line")) failed")
        }
    }

    private func load(_ first: Bytes, _ input: inout InputLines, _ connection: StoreConnection)
        async throws
    {
        var loader = KeyLoader(
            writer: try await BatchWriter(asking: connection.store), lease: leaseID)
        var problems: [String] = []
        var next: Bytes? = first
        do throws(KeyLoader.Failure) {
            while let line: Bytes = next {
                try await loader.add(line, line: input.number)
                do throws(HostError) { next = try input.next() } catch {
                    throw try await loader.stop(at: input.number + 1, .malformed(error.message))
                }
            }
            try await loader.flush()
        } catch {
            problems.append(await Self.text(of: error, connection))
        }
        say("loaded \(counted(loader.loaded, "key"))")
        if loader.stale > 0 {
            let count: String = counted(loader.stale, "value")
            say("warning: \(count) came from a damaged file, and may be stale", to: STDERR_FILENO)
        }
        let kind: HostError.Kind = problems.isEmpty ? .incomplete : .failed
        if let line: Int = loader.firstLeftOutLine {
            problems.append(
                "left out \(counted(loader.leftOut, "key")) whose lease this store does not have,"
                    + " first on line \(line); --lease ID gives all keys a lease, and"
                    + " --lease 0 none")
        }
        guard problems.isEmpty else {
            throw HostError(problems.joined(separator: "; "), kind: kind)
        }
    }

    private static func text(of failure: KeyLoader.Failure, _ connection: StoreConnection) async
        -> String
    {
        let reason: String =
            switch failure.cause {
            case .malformed(let reason): ChangeText.printable(reason)
            case .reserved(let prefix):
                "keys under \(prefix.rawValue) belong to a cluster, and come back only by a restore"
            case .refused(let error): await connection.explained(error).message
            }
        let doubt: String? = failure.uncertainThrough.map {
            "the lines from there to \($0) may have been loaded, and no later ones"
        }
        return "line \(failure.line): \(reason); \(doubt ?? "nothing is loaded from that line on")"
    }
}
