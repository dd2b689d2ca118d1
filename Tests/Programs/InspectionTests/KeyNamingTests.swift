import Basics
import Documents
import Inspection
import Keyspace
import Testing

@Suite struct KeyNamingTests {
    private func delete(_ key: String) -> Command {
        .commit(CommitRequest(mutations: [.delete(key: Bytes(key.utf8))]))
    }

    private func keys(_ arguments: String...) throws -> [String] {
        try Dumped(arguments + ["--json"]).documents().compactMap { $0["key"]?.stringValue }
    }

    @Test func deletedKeysAreListedUntilTheyComeBackOrAreCompacted() throws {
        let names = ["old", "a/gone", "a/back", "z"]
        var commands: [Command] = (names + ["a/kept"]).map { put($0, [1]) }
        commands += names.map(delete)
        let sample = try Sample(commands + [put("a/back", [2]), .compact(8)])
        for path in [sample.keyspace, sample.snapshot, sample.backup, sample.database] {
            #expect(try keys(path, "keys", "--deleted") == ["a/gone", "z"])
            #expect(try keys(path, "keys", "--deleted", "--limit", "1") == ["a/gone"])
            #expect(try Dumped(path, "keys", "z", "--deleted").text.hasSuffix("KEY\n      10  z\n"))
        }
    }

    @Test func aKeyCanBeNamedAsItIsPrinted() throws {
        let sample = try Sample([put("\0a", "binary".utf8), put("0x0061", "text".utf8)])
        #expect(try keys(sample.snapshot, "keys", "") == ["0x0061", "0x0061"])
        #expect(try keys(sample.snapshot, "keys", "00", "--hex") == ["0x0061"])
        for action in ["get", "history"] {
            #expect(try Dumped(sample.snapshot, action, "0x0061", "--hex").text.contains("binary"))
            #expect(try Dumped(sample.snapshot, action, "0x0061").text.contains("text"))
        }
        for bad in ["0x0", "zz", "ａａ"] {
            #expect(throws: (any Error).self) { try Dumped(sample.snapshot, "get", bad, "--hex") }
        }
    }
}
