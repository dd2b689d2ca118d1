import Basics
import Documents
import Journal
import Kinds
import Objects
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2)))
struct EarlierJournalTests {
    @Test(arguments: [
        ("system:serviceaccount:default:a", "operator", "new"),
        ("system:serviceaccount:default:a", "helm", "old"), ("ada", "terraform", "old"),
    ])
    func `An entry without a nature counts an account as a program`(
        user: String, manager: String, expected: String
    ) async throws {
        let cluster = try await TestCluster()
        var json = try await cluster.create(
            TestCluster.configMaps, TestCluster.configMap("c", [:], ["a": "old"]))
        let start = cluster.store.revision
        json["data"] = ["a": "new"]
        json.set(nil, at: "metadata", "resourceVersion")
        let key = ResourceKind.configMap.key(namespace: "default", name: "c")
        let commit = CommitRequest(mutations: [
            .put(key: key, value: StoredValue.encode(json), lease: 0)
        ])
        var entry = JournalEntry(time: .now())
        entry.add(commit.mutations, by: .init(user: user, manager: manager, isController: false))
        _ = try await cluster.store.commit(entry.leading(commit))
        let answer = await cluster.ask("POST", "/martlet/v1/rewind?namespace=default&to=\(start)")
        #expect(answer.status == 200, "\(answer.text)")
        let found = await cluster.ask("GET", TestCluster.configMaps + "/c").json
        #expect(found["data"] == ["a": .string(expected)])
    }
}
