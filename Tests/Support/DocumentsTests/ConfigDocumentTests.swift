import Basics
import Documents
import Testing

struct ConfigDocumentTests {
    private func problem(_ bytes: Bytes) -> String {
        #expect(throws: JSONError.self) { try ConfigDocument.parse(bytes) }?.message ?? ""
    }

    @Test(arguments: [
        ("a: 1\nb: 2\na: 3\n", 3), ("list:\n- a: 1\n  b: {}\n  'a': 2\n", 4),
        ("{\n\t\"a\": 1,\n\t\"a\": 2\n}", 3), ("\u{feff}a: 1\r\n\r\na: 1\r\n", 3),
    ])
    func aRepeatedKeyNamesItsLine(text: String, line: Int) throws {
        let marked = text.hasPrefix("\u{feff}") ? text : "\u{feff}" + text
        let wide: Bytes = marked.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        for bytes in [Bytes(text.utf8), wide] {
            #expect(problem(bytes).hasPrefix("line \(line): key \"a\" already set in map"))
            #expect(try ConfigDocument.parseLeniently(bytes).dropped == problem(bytes))
        }
    }

    @Test func jsonThatIsNotYAMLNamesTheField() {
        #expect(problem(Bytes(#"{"b": "\ud83d\udc26", "a": 1, "a": 2}"#.utf8)).hasSuffix("field a"))
    }

    @Test(arguments: [
        ("a: 1\n---\nb: 2", 3), ("---\n---\na: 1\n", 3), ("a: 1\n--- {b: 2}\n", 2),
        ("a: 1\n...\n---\n# c\nb: 2\n", 5),
    ])
    func aSecondDocumentIsAnError(text: String, line: Int) {
        #expect(problem(Bytes(text.utf8)) == "line \(line): there is more than one YAML document")
    }

    @Test(arguments: [
        "%YAML 1.1\n# c\n---\na: x\n...\n", "a: x\n---\n# c\n\n", "--- # c\na: x", "{\"a\": \"x\"}",
        "<<: {a: y}\na: x\n",
    ])
    func markersAndMergesAreAllowed(text: String) throws {
        #expect(try ConfigDocument.parse(Bytes(text.utf8)) == ["a": "x"])
    }

    @Test func anotherEncodingIsNamedWithItsLine() {
        let cause = "it is not UTF-8 text; save the file as UTF-8"
        #expect(problem(Bytes("a: x\nb: caf".utf8) + [0xe9, 0x0a]) == "line 2: " + cause)
        #expect(problem(Bytes("{\n\"a\": \"".utf8) + [0xe9, 0x22, 0x7d]) == "line 2: " + cause)
        #expect(problem("a: x".utf8.flatMap { [$0, 0] }) == "line 1: " + cause)
        #expect(
            problem("a: x".utf8.reduce([0xff, 0xfe, 0, 0]) { $0 + [$1, 0, 0, 0] }).hasSuffix(cause))
    }

    @Test(arguments: ["", "# nothing\n", "\u{feff}", "---\n"])
    func aFileWithoutContentIsNull(text: String) throws {
        #expect(try ConfigDocument.parse(Bytes(text.utf8)).isNull)
    }
}
