import Basics
import Host
import Testing

struct UserFileTests {
    @Test func everyEncodingGivesTheSameText() {
        let text = "name: caf\u{e9} \u{1f426}\r\n"
        for marked in [text, "\u{feff}" + text] {
            let little: Bytes = marked.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
            let big: Bytes = marked.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] }
            let wide: [Bytes] = [[0, 8, 16, 24], [24, 16, 8, 0]].map { (shifts: [UInt32]) in
                marked.unicodeScalars.flatMap { scalar in
                    shifts.map { UInt8(truncatingIfNeeded: scalar.value >> $0) }
                }
            }
            for bytes in [Bytes(marked.utf8), little, big] + wide {
                #expect(UserFile.utf8(bytes) == Bytes(text.utf8))
            }
        }
    }

    @Test func otherBytesAreUnchanged() {
        for bytes: Bytes in [[], [0], [0, 0], [0xff, 0xfe, 0x41], [0xff, 0xfe, 0x00, 0xd8]] {
            #expect(UserFile.utf8(bytes) == bytes)
        }
    }

    @Test func extensionsHaveAnyCase() {
        #expect(["A.YAML", "a.Yml", "a.json"].allSatisfy(UserFile.isManifest))
        #expect(!["yaml", "a.yaml.bak"].contains(where: UserFile.isManifest))
    }
}
