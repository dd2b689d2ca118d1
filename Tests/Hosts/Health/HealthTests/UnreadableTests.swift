import Basics
import Documents
import Health
import Kinds
import Objects
import Store
import TestSupport
import Testing

struct UnreadableTests {
    @Test func aReportCountsWhatCannotBeDecoded() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let good = Object(kind: .node, json: ["metadata": ["name": "b"]])
        let bad = ResourceKind.node.key(namespace: "", name: "a")
        _ = try await store.commit(
            CommitRequest(mutations: [
                .put(key: bad, value: [1, 2, 3], lease: 0),
                .put(key: good.key, value: good.encodeStored(), lease: 0),
            ]))
        var names: [String] = []
        var survey = ObjectSurvey()
        try await survey.visit(.node, in: nil, of: store) {
            names.append($0.name)
            return true
        }
        let skipped = survey.unreadable[.node, default: []]
        #expect(names == ["b"])
        #expect(skipped == [bad])
        var report = HealthReport()
        report.add(unreadable: [.pod: []])
        #expect(report.unreadable == nil)
        report.add(unreadable: [.pod: [], .node: skipped])
        #expect(report.unreadable?.contains("leave out 1 Node that cannot be decoded") == true)
    }
}
