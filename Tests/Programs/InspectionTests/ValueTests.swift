import Basics
import Documents
import Inspection
import Objects
import Testing

@Suite struct ValueTests {
    @Test func blocksParseToWhatWasWritten() throws {
        let parts = [
            "a", "\n", "\n", " ", "\t", "---", "#", ": ", "é", "\r", "\u{85}", "|", "no",
            "\u{301}",
        ]
        var random = SeededRandom(seed: 1)
        func text() -> String {
            (0..<random.below(6)).map { _ in parts[random.below(parts.count)] }.joined()
        }
        for _ in 0..<1500 {
            let list: JSON = [.string("a" + text()), [.string(text())], ["k": .string(text())], []]
            let json: JSON = ["list": list, text(): .string("a\n" + text())]
            let yaml = YAML.lines(json).joined(separator: "\n") + "\n"
            try #require(try YAML.parse(Bytes(yaml.utf8)) == json)
        }
        #expect(YAML.lines(["a": "x\ny\n"]) == ["a: |", "  x", "  y"])
    }

    @Test func textIsTextAndNothingControlsTheTerminal() throws {
        let sample = try Sample([put("text", "a\n\tb\n".utf8), put("escape", "\u{1b}c".utf8)])
        #expect(try Dumped(sample.snapshot, "get", "text").text.hasSuffix("bytes\na\n\tb\n"))
        #expect(try Dumped(sample.snapshot, "get", "escape").text.hasSuffix("\n0x1b63\n"))
    }

    @Test(arguments: ["/registry/secrets/n/s", "/other/secrets/n/s", "/martlet/tokens/t"])
    func secretsAreShownOnlyOnRequest(key: String) throws {
        func value(_ text: JSON) -> Bytes {
            let json: JSON = [
                "kind": "Secret", "apiVersion": "v1", "data": ["a": text],
                "stringData": ["b": text],
                "metadata": ["name": "s", "annotations": ["kapp.k14s.io/original": text]],
            ]
            if key.hasPrefix("/martlet") { return text.bytes() }
            return key.hasPrefix("/other") ? json.bytes() : StoredValue.encode(json)
        }
        let old = try Sample([put(key, value("needle1"))])
        let new = try Sample([put(key, value("needle1")), put(key, value("needle2"))])
        for action in [["get", key], ["history", key], ["compare", old.snapshot]] {
            for words in [[new.snapshot] + action, [new.snapshot, "--json"] + action] {
                #expect(try !Dumped(words).text.contains("needle"))
                #expect(try Dumped(words + ["--show-secrets"]).text.contains("needle2"))
            }
        }
        #expect(try Dumped(new.snapshot, "export").documents().map { $0["value"] } == [nil])
    }

    @Test(arguments: [
        "stat --revision 2", "history k --revision 2", "get k --limit 1", "keys --term 1",
        "hash --show-secrets", "objects --show-secrets", "objects -o yaml --json", "log -n a",
        "verify --yes", "log --no-values --show-secrets", "export --secrets-keys f", "objects a/",
    ])
    func anOptionThatWouldDoNothingIsRefused(line: String) {
        #expect(throws: (any Error).self) {
            try Dumped(["path"] + line.split(separator: " ").map(String.init))
        }
    }
}
