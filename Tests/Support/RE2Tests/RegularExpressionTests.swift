import RE2
import Testing

@Test func groupsAreByteRanges() throws {
    let expression = try RegularExpression("(a)|(b+)")
    #expect(expression.firstMatch(in: "ébb") == [2..<4, nil, 2..<4])
    #expect(expression.firstMatch(in: "ab", from: 1)?.first == 1..<2)
    #expect(expression.firstMatch(in: "ab", from: 3) == nil)
    #expect(expression.matches("x\0a"))
    #expect(!expression.matches(""))
}

@Test func groupsCanBeNamedAsInGo() throws {
    #expect(try RegularExpression("[a](?<n>b)").firstMatch(in: "ab") == [0..<2, 1..<2])
    for literal in ["[(?<]", "[](?<]", "[[:digit:](?<]", #"\(?<"#, #"\Q(?<\E"#] {
        let expression = try RegularExpression("^(?<n>\(literal))+$")
        #expect(expression.matches(literal.hasSuffix("E") ? "(?<" : "(<"))
        #expect(!expression.matches("P"))
    }
}

@Test(arguments: ["(", "(?=a)", "(?<=a)", "[", "\\", "a{9999}"])
func invalidPatternsThrow(pattern: String) {
    #expect(throws: RegularExpression.SyntaxError.self) { try RegularExpression(pattern) }
}
