import APIServer
import Basics
import Testing

struct JSONIndenterTests {
    @Test func theResultDoesNotDependOnWhereTheTextIsCut() {
        let text = Bytes((#"{"a":[1, {},[ ],{"b\\":"\",: {["}],"c":null}"# + "\n").utf8)
        let expected = #"""
            {
              "a": [
                1,
                {},
                [],
                {
                  "b\\": "\",: {["
                }
              ],
              "c": null
            }

            """#
        for cut in 0...text.count {
            var indenter = JSONIndenter()
            let out = indenter.indent(Bytes(text[..<cut])) + indenter.indent(Bytes(text[cut...]))
            #expect(String(decoding: out, as: UTF8.self) == expected)
        }
    }

    @Test func deepNestingDoesNotMakeLinesLonger() {
        var indenter = JSONIndenter()
        let text = String(repeating: "[", count: 500) + String(repeating: "]", count: 500)
        let lines = indenter.indent(Bytes(text.utf8)).split(separator: UInt8(ascii: "\n"))
        #expect(lines.map(\.count).max() == 2 * JSONIndenter.levelsMax + 2)
    }
}
