import Credentials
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

    @Test func aChosenTokenIsLongAndNoDamagedOne() throws {
        let chosen = try #require(ChosenToken("0123456789abcdef"))
        #expect(ChosenToken("\u{feff}0123456789abcdef\r\n") == chosen)
        let sent = JoinToken(chosen, authorityPEM: "one")
        #expect(JoinToken(sent.description) == sent && sent.pins("one") && sent.id == chosen.id)
        let damaged = String(sent.description.dropLast())
        for text in ["0123456789abcde", damaged, "0\u{0}123456789abcdef"] {
            #expect(GivenToken(text) == nil)
        }
        #expect(ChosenToken("M1+as/base64+may/begin") != nil)
    }

    @Test func aProofHoldsForOnePartyTokenAndAuthority() {
        let proof = TokenProof(by: .host, id: "1", secretHash: "a", authorityPEM: "one")
        #expect(proof.isValid(by: .host, secretHash: "a", authorityPEM: "one"))
        #expect(!proof.isValid(by: .server, secretHash: "a", authorityPEM: "one"))
        #expect(!proof.isValid(by: .host, secretHash: "b", authorityPEM: "one"))
        #expect(!proof.isValid(by: .host, secretHash: "a", authorityPEM: "two"))
    }

    @Test func domainsAndPortRanges() {
        #expect(NetworkOptions.domain("Corp.Test.") == "corp.test")
        for text in ["", ".", "a..b", "a b", String(repeating: "a", count: 64)] {
            #expect(NetworkOptions.domain(text) == nil)
        }
        #expect(NetworkOptions.nodePorts("80-80") == 80...80)
        for text in ["", "80", "0-9", "9-8", "1-65536", "1-2-3"] {
            #expect(NetworkOptions.nodePorts(text) == nil)
        }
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
