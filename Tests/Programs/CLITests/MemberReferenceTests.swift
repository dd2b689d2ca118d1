import CLI
import EtcdMember
import Store
import Testing

@Suite struct MemberReferenceTests {
    private func member(_ id: UInt64, _ name: String, port: Int) -> Member {
        Member(
            id: id, name: name, peerURLs: ["http://10.0.0.1:\(port)"], clientURLs: [],
            isLearner: false)
    }

    private var members: [Member] {
        [
            member(0x8e9e_05c5_2164_694d, "infra1", port: 1), member(0x2, "replica-3", port: 2),
            member(0x91bc, "2", port: 3), member(0x3, "", port: 4),
        ]
    }

    @Test(arguments: [
        ("infra1", "infra1"), ("8e9e05c52164694d", "infra1"), ("replica-3", "replica-3"),
        // A name goes before a number, and both before an id.
        ("3", "replica-3"), ("2", "2"), ("91bc", "2"),
    ]) func aMemberIsFound(text: String, name: String) {
        #expect(MemberReference(text).find(in: members)?.name == name)
    }

    @Test func nobodyIsFound() {
        for text in ["infra2", "4", "", "beef"] {
            #expect(MemberReference(text).find(in: members) == nil, "\(text)")
        }
        // What it may have been called, for it may come back.
        #expect(MemberReference("4").name == "replica-4")
        #expect(MemberReference("infra2").name == "infra2")
        #expect(MemberReference("8e9e05c52164694d").name == "8e9e05c52164694d")
    }

    @Test func whoHasNotComeYetIsCalledByItsAddress() {
        #expect(member(3, "", port: 4).knownName == "10.0.0.1:4")
        #expect(member(3, "infra3", port: 4).knownName == "infra3")
    }

    @Test func theLineThatStartsAMember() throws {
        let members = [member(1, "infra1", port: 1), member(2, "infra2", port: 2)]
        #expect(StartingLine.text(for: "infra3", among: members) == nil)
        let text = try #require(StartingLine.text(for: "infra2", among: members))
        let line = try #require(text.split(separator: "\n").last)
        let words = line.split(separator: " ").map(String.init)
        #expect(words.prefix(2) == ["martlet", "server"])
        // The flags are understood, and say what is meant.
        let flags = try EtcdFlags(arguments: Array(words.dropFirst(2)), environment: [:])
        #expect(flags.values["initial-cluster-state"] == "existing")
        #expect(
            flags.values["initial-cluster"] == "infra1=http://10.0.0.1:1,infra2=http://10.0.0.1:2")
        #expect(flags.values["listen-peer-urls"] == "http://10.0.0.1:2")
    }
}
