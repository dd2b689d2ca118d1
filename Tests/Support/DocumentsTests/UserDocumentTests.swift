import Basics
import Documents
import Testing

struct UserDocumentTests {
    private func problem(_ text: String, allowsProse: Bool = false) -> String {
        do {
            return "read as \(try ConfigDocument.parse(Bytes(text.utf8), allowsProse: allowsProse))"
        } catch {
            return error.message
        }
    }

    private func names(_ slip: String, line: Int, _ message: String) -> Bool {
        ["line \(line) has \(slip)", "line \(line): found \(slip)"].contains {
            message.contains($0)
        }
    }

    @Test(arguments: [
        ("a:\n\tb: 1\n", 2, "a tab"), ("a:\n  b: 1\n\tc: 2\n", 3, "a tab"),
        ("a: |\n  x\n\ty\n", 3, "a tab"), ("```yaml\na: 1\n```\n", 1, "a Markdown code fence"),
        ("a: 1\n```\n", 2, "a Markdown code fence"), ("~~~\na: 1\n", 1, "a Markdown code fence"),
        ("```json\n{\"a\": 1}\n```\n", 1, "a Markdown code fence"),
        ("// mine\n{\"a\":1}", 1, "a comment that begins with //"),
        ("security:\n\u{a0}\u{a0}client-cert-auth: true\n", 2, "a no-break space (U+00A0)"),
        ("a:\u{a0}1\nb: 2\n", 1, "a no-break space"), ("a: 1\r\nb:\u{a0}2\r\n", 2, "a no-break"),
        ("a:\u{a0}1", 1, "a no-break space"), ("a:\n  b:\u{a0}1\n", 2, "a no-break space"),
        ("a:\n  -\u{a0}b: 1\n", 2, "a no-break space"), ("a: true\u{a0}\n", 1, "a no-break space"),
        ("a: 1\n\u{a0}\nb: 2\n", 2, "a no-break space"),
        ("{\n\t\"a\":\u{a0}\"b c\"\n}", 2, "a no-break space"),
        ("a: 1\n\u{200b}b: 2\n", 2, "a zero-width space (U+200B)"),
        ("a: 1\n\u{feff}b: 2\n", 2, "a stray byte order mark"),
        ("a:\n\u{feff}b: 2\n", 2, "a stray byte order mark"),
        ("a: 1\n\u{feff}---\nb: 2\n", 2, "a stray byte order mark"),
        ("a: 1\n---\n\u{feff}b: 2\nc: 3\n", 3, "a stray byte order mark"),
        ("{\n“a”: 1}", 2, "a curly quote (U+201C)"), ("a: \"x”\nb: 1\n", 1, "a curly quote"),
        ("a:\n– b\n", 2, "a typographic dash"),
    ])
    func aSlipIsNamedWithItsLine(text: String, line: Int, slip: String) {
        for allowsProse in [false, true] {
            let message = problem(text, allowsProse: allowsProse)
            #expect(names(slip, line: line, message), "\(message)")
        }
    }

    @Test(arguments: [
        ("a: “x”", "a curly quote"), ("a: [‘x’]", "a curly quote"),
        ("a: “”", "a curly quote"),
        ("- name:\u{a0}x", "a no-break space"), ("a: x\u{a0}# why", "a no-break space"),
        ("a: two words\u{a0}", "a no-break space"), ("cert\u{200b}file: x", "a zero-width space"),
        ("cert\u{2011}file: x", "a typographic dash"),
    ])
    func whatProseCouldMeanIsRefusedOnlyInSettings(text: String, slip: String) throws {
        let bytes = Bytes(text.utf8)
        #expect(names(slip, line: 1, problem(text)))
        #expect(try ConfigDocument.parse(bytes, allowsProse: true) == YAML.parse(bytes))
        #expect(names(slip, line: 1, UserDocument.remark(on: bytes)))
    }

    @Test(arguments: ["\t", "\u{a0}", "\u{200b}", "\u{feff}", "“", "–", "```", ":\u{a0}"])
    func aCharacterInsideAValueIsData(odd: String) throws {
        let text = """
            # \(odd)
            plain: x\(odd)y
            quoted: "\(odd)"
            '\(odd)': 1
            block: |
              x
              \(odd)
            """
        var expected: JSON = ["plain": .string("x\(odd)y"), "quoted": .string(odd)]
        expected[odd] = 1
        expected["block"] = .string("x\n\(odd)\n")
        #expect(try ConfigDocument.parse(Bytes((text + "\n").utf8)) == expected)
        #expect(try ConfigDocument.parse(expected.bytes()) == expected)
    }

    @Test func anyBlankThatChangesTheStructureIsNamed() {
        let lines = [
            "name: a", "tls:", "  auth: true", "  hosts:", "    - b", "    - c", "port: 1",
        ]
        let expected = problem(lines.joined(separator: "\n"))
        #expect(expected.hasPrefix("read as"))
        for (index, line) in lines.enumerated() {
            for place in line.indices where line[place] == " " {
                for blank in ["\u{a0}", "\u{202f}", "\u{2003}", "\u{200b}", "\u{feff}"] {
                    var changed = lines
                    changed[index].replaceSubrange(place...place, with: blank)
                    let message = problem(changed.joined(separator: "\n"))
                    #expect(names("a ", line: index + 1, message), "\(changed): \(message)")
                }
            }
        }
    }

    @Test func anotherMistakeIsNotBlamedOnWhatIsValid() {
        #expect(!problem("a: \"“x”\"\nb: 1\nc: d: e\n").contains("curly"))
        #expect(!problem("{\n\t\"a\": 1\n\t\"b\": 2\n}").contains("tab"))
    }

    @Test(arguments: ["Config\u{200b}Map", "\"Config\u{a0}Map\"", "web–1"])
    func aSlipInsideARefusedWordIsNamed(word: String) {
        #expect(names("a ", line: 2, UserDocument.remark(on: Bytes("a: 1\nb: \(word)".utf8))))
        #expect(UserDocument.remark(on: Bytes("b: more than \(word)".utf8)) == "")
    }

    @Test(arguments: [true, false]) func jsonIsReadFromUTF16(isLittleEndian: Bool) throws {
        let units = "\u{feff}{\"a\": \"\\ud83d\\ude00\"}".utf16
            .map { isLittleEndian ? $0 : $0.byteSwapped }
        let bytes: Bytes = units.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        #expect(try UserDocument.all(in: bytes).map(\.json) == [["a": "😀"]])
    }

    @Test func documentsKnowTheirLines() throws {
        for text in ["a: 1\n---\nb: |\n  ---\n--- {c: 3}", "{}\n\n{\n}\n{}"] {
            #expect(try UserDocument.all(in: Bytes(text.utf8)).map(\.line) == [1, 3, 5])
        }
        #expect(problem("{}\n{\n“a”: 1}").hasPrefix("line 3: it is not JSON; line 3 has a"))
        #expect(problem("a: &x 1\n---\nb: *x") == "line 3: unknown anchor referenced")
    }

    @Test func theLimitOnDirectivesHoldsInUTF16() {
        let text = "\u{feff}" + (0..<101).map { "%TAG !a\($0)! x\u{2028}" }.joined() + "--- a"
        let bytes: Bytes = text.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        let error = #expect(throws: JSONError.self) { try YAML.parse(bytes) }
        #expect(error?.message == "yaml: too many directives")
    }
}
