import HostFiles
import Testing

struct JoinInputTests {
    @Test func aTokenSurvivesEditorsAndPinsOneAuthority() {
        let token = JoinToken(authorityPEM: "one")
        for text in ["\(token)", "\(token)\n", "\u{feff}\(token)\r\n", "  \(token)\n\n"] {
            #expect(JoinToken(text) == token)
        }
        #expect(token.pins("one"))
        #expect(!token.pins("two"))
    }

    @Test func aTokenThatLacksAnyCharacterIsInvalid() {
        let text = JoinToken(authorityPEM: "one").description
        for index in text.indices {
            var shorter = text
            shorter.remove(at: index)
            #expect(JoinToken(shorter) == nil)
        }
        #expect(JoinToken("") == nil)
        #expect(JoinToken(text + "\n" + text) == nil)
    }

    @Test func serverURLs() {
        for text in ["a.test", "a.test:6443", "https://A.test/", "https://a.test:6443"] {
            #expect(ServerAddress(url: text)?.description == "https://a.test:6443")
        }
        for text in ["", "http://a.test", "a.test:", "a.test:0", "a.test:65536", "a.test/x"] {
            #expect(ServerAddress(url: text) == nil)
        }
    }

    @Test func taints() {
        #expect(NodeTaint("a.test/b=c:NoExecute")?.value == "c")
        #expect(NodeTaint("b:NoSchedule")?.key == "b")
        for text in ["", "a", "a=b", "a=b:Never", ":NoSchedule", "a=b=c:NoSchedule"] {
            #expect(NodeTaint(text) == nil)
        }
    }
}
