import Basics
import CLI
import Documents
import Testing

struct CommentedYAMLTests {
    private func rewritten(_ text: String, _ change: (inout JSON) -> Void) throws -> String {
        let old = try ConfigDocument.parse(Bytes(text.utf8))
        var new = old
        change(&new)
        let bytes = CommentedYAML.rewrite(Bytes(text.utf8), from: old, to: new)
        #expect(try ConfigDocument.parse(bytes) == new)
        return String(decoding: bytes, as: UTF8.self)
    }

    @Test func unchangedLinesStayAsTheyAre() throws {
        let kept = "# mine\nkind: Config\nusers:\n  - name: ann  # at work\n  # - name: old\n"
        let text = try rewritten(kept + "  - name: gone # why\ncurrent-context: a # b\n") {
            $0["users"] = [["name": "ann"], ["name": "new"]]
            $0["current-context"] = "new"
            $0["contexts"] = []
        }
        #expect(text == kept + "# why\n  - name: new\ncurrent-context: new\n# b\ncontexts: []\n")
    }

    @Test(arguments: ["{users: [], # one\n kind: Config} # two", "users: [{name: a}] # one\n# two"])
    func anyOtherLayoutKeepsItsCommentsToo(text: String) throws {
        let result = try rewritten(text) { $0["users"] = [["name": "new"]] }
        #expect(result.contains("# one\n") && result.contains("# two\n"))
    }
}
