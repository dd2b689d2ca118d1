import Basics
import Documents
import Health
import Kinds
import Objects
import Store
import TestSupport
import Testing

struct ObjectSurveyTests {
    @Test(arguments: 0..<8 as Range<UInt64>)
    func itSkipsExactlyWhatWasDismissedAndIsUnchanged(seed: UInt64) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var random = SeededRandom(seed: seed)
        var survey = ObjectSurvey()
        var seen: Int64 = 0
        for round in 0..<12 {
            for _ in 0..<(round == 0 ? 200 : Int.random(in: 0..<12, using: &random)) {
                let name = JSON.string("p\(Int.random(in: 0..<150, using: &random))")
                let roll = Int.random(in: 0..<20, using: &random)
                let pod = Object(
                    kind: .pod,
                    json: ["metadata": ["namespace": "a", "name": name], "kept": .bool(roll == 0)])
                let put = CommitRequest.Mutation.put(
                    key: pod.key, value: roll == 1 ? [1] : pod.encodeStored(), lease: 0)
                _ = try await store.commit(
                    CommitRequest(mutations: [roll == 2 ? .delete(key: pod.key) : put]))
            }
            let plain = try await store.range(RangeRequest(ResourceKind.pod.prefix()))
            let pods = plain.keyValues.compactMap { try? Object.decode($0, as: .pod) }
            let wanted = pods.filter { $0.json["kept"] == true || $0.revision > seen }
            let damaged = Set(plain.keyValues.map(\.key)).subtracting(pods.map(\.key))
            seen = plain.revision

            survey = ObjectSurvey(after: survey)
            var names: [String] = []
            try await survey.visit(.pod, in: nil, of: store) {
                names.append($0.name)
                return $0.json["kept"] == true
            }
            #expect(names == wanted.map(\.name))
            #expect(survey.unreadable[.pod, default: []] == damaged)
            #expect(survey.count == plain.keyValues.count)

            // A webhook's namespace needs the pods that the cluster's list has dismissed.
            names = []
            try await survey.visit(.pod, in: "a", of: store) {
                names.append($0.name)
                return true
            }
            #expect(names == pods.map(\.name))
        }
    }
}
