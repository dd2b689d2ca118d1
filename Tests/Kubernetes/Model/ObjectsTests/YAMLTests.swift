import Basics
import Documents
import Objects
import Testing

@Suite struct YAMLTests {
    @Test(arguments: [
        ("12:30", #""12:30""#), ("y", "true"), ("'y'", #""y""#), ("Off", "false"),
        ("11:22:33:44:55:11:22:33:44:55:11:22", #""11:22:33:44:55:11:22:33:44:55:11:22""#),
        ("0644", "420"), ("0o17", "15"), ("-0b11", "-3"), ("1_000", "1000"), ("1e3", "1000"),
        ("09", "9"), ("0x", #""0x""#), ("1.2.3", #""1.2.3""#), ("2001-12-14", #""2001-12-14""#),
        ("!!str 1", #""1""#), ("!!int '1'", "1"), ("!!binary aGk=", #""hi""#),
        ("a: b\n---\n", #"{"a":"b"}"#), ("", "null"),
    ])
    func scalars(text: String, json: String) throws {
        let value: JSON = try JSON.parse(json)
        #expect(try YAML.parse(Bytes(text.utf8)) == value)
        #expect(try YAML.parse(YAML.bytes(["k": [value]])) == ["k": [value]])
    }

    @Test func theLastDuplicateWins() throws {
        var duplicates: [String] = []
        let json = try YAML.parse(Bytes("data:\n  a: b\n  a: c".utf8), duplicates: &duplicates)
        #expect(json == ["data": ["a": "c"]])
        #expect(duplicates == ["data.a"])
    }

    @Test func limits() {
        func failure(_ text: String) -> String? {
            #expect(throws: JSONError.self) { try YAML.parse(Bytes(text.utf8)) }?.message
        }
        let doubling = (1...40).map { "a\($0): &a\($0) [*a\($0 - 1), *a\($0 - 1)]\n" }.joined()
        let aliasing = "yaml: document contains excessive aliasing"
        #expect(failure("a0: &a0 [x, x]\n\(doubling)b: {? *a40 : c}") == aliasing)
        let long = String(repeating: "x", count: 100_000)
        #expect(failure("[&a \(long)\(String(repeating: ", *a", count: 40))]") == aliasing)
        #expect(failure(String(repeating: "- ", count: 100_000)) == "yaml: exceeded max depth")
        #expect(failure("&a [*a]") == "yaml: unknown anchor referenced")
    }

    @Test func yaml() throws {
        let text = """
            apiVersion: v1
            kind: ConfigMap   # a comment
            metadata: {name: "web", labels: &l {app: web}}
            data:
              yes: "no"
              port: "8080"
              text: |
                two
                lines
            other:
              "n": 12
              f: 1.5
              hex: 0x10
              b: yes
              nothing: ~
              merged: {<<: *l, x: y}
            """
        let json = try YAML.parse(Bytes(text.utf8))
        #expect(json.path("data", "true") == "no")
        #expect(json.path("data", "text") == "two\nlines\n")
        #expect(
            json["other"] == [
                "n": 12, "f": 1.5, "hex": 16, "b": true, "nothing": .null,
                "merged": ["app": "web", "x": true],
            ])
        #expect(throws: JSONError.self) { try YAML.parse(Bytes("a: [".utf8)) }
        #expect(throws: JSONError.self) { try YAML.parse([0xff, 0xfe, 0x41]) }
        let lines = (1..<30).map { "a\($0): &a\($0) [*a\($0 - 1),*a\($0 - 1),*a\($0 - 1)]" }
        let bomb = (["a0: &a0 x"] + lines).joined(separator: "\n")
        let error = #expect(throws: JSONError.self) { try YAML.parse(Bytes(bomb.utf8)) }
        #expect(error?.message == "yaml: document contains excessive aliasing")
    }
}
