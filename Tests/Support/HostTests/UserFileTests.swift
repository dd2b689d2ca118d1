import Basics
import Host
import Testing

struct UserFileTests {
    @Test(arguments: ["", "\u{feff}"])
    func textIsReadAsItIs(mark: String) throws {
        let text = "caf\u{e9}\u{a0}“\u{1f426}”\r\n"
        #expect(try UserFile.text(Bytes((mark + text).utf8)) == text)
    }

    @Test(
        arguments: [([0x61, 0x0a, 0xe9], 2), ([0xff, 0xfe, 0x61, 0], 1), ([0x61, 0], 1)]
            as [(Bytes, Int)])
    func anotherEncodingIsNamedWithItsLine(bytes: Bytes, line: Int) {
        let error = #expect(throws: ConfigurationError.self) { try UserFile.text(bytes) }
        #expect(error?.description.hasPrefix("line \(line): it is not UTF-8 text") == true)
    }

    @Test func aRemarkNamesASlipWithinItsLines() {
        let bytes = Bytes("a\r\n\tb\r\nc\u{a0}d\r\ne # “f”".utf8)
        #expect(UserFile.remark(on: bytes) == "; line 3 has a no-break space (U+00A0)")
        #expect(UserFile.remark(on: bytes, lines: 1...2) == "")
        #expect(UserFile.remark(on: bytes, lines: 1...2, forbidsTabs: true).contains("2 has a tab"))
    }

    @Test func extensionsHaveAnyCase() {
        #expect(["A.YAML", "a.Yml", "a.json"].allSatisfy(UserFile.isManifest))
        #expect(!["yaml", "a.yaml.bak"].contains(where: UserFile.isManifest))
    }
}
