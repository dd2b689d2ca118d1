import Basics
import Testing

@Suite struct PercentCodingTests {
    @Test func encodesAllButUnreservedBytes() {
        #expect(PercentCoding.encode("a-b_c.~ /%é\n") == "a-b_c.~%20%2F%25%C3%A9%0A")
    }

    @Test(arguments: ["%", "a%4", "%zz", "%+1", "%-1"])
    func keepsOrRefusesABrokenEscape(_ text: String) {
        #expect(PercentCoding.decode(text) == text)
        #expect(PercentCoding.decodeStrictly(Bytes(text.utf8)) == nil)
    }

    @Test func readsPlusAsSpaceOnlyInQueries() {
        #expect(PercentCoding.decode("a+b%2b") == "a+b+")
        #expect(PercentCoding.decode("a+b%2b", plusIsSpace: true) == "a b+")
    }

    @Test func everyByteSurvivesARoundTrip() {
        let bytes = Bytes(0...255)
        let text = PercentCoding.encode(bytes, keeping: PercentCoding.isUnreserved)
        #expect(PercentCoding.decodeStrictly(Bytes(text.utf8)) == bytes)
    }
}
