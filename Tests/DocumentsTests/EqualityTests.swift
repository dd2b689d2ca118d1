import Documents
import Testing

@Test(arguments: [0, 30, 100])
func `Composed and decomposed text differ in values and keys`(otherKeys: Int) throws {
    let (composed, decomposed) = ("caf\u{e9}", "cafe\u{301}")
    #expect(JSON.string(composed) != JSON.string(decomposed))
    var json: JSON = [:]
    for number in 0..<otherKeys { json["key\(number)"] = true }
    json[composed] = 1
    json[decomposed] = 2
    let parsed = try JSON.parse(json.bytes())
    #expect(parsed[composed] == 1)
    #expect(parsed[decomposed] == 2)
}
