import Basics
import Diagnosis
import Documents
import History
import Journal
import Kinds
import Objects
import Store
import Testing

struct CandidateTests {
    private func change(_ second: Int64, _ relation: Relation) -> Candidate {
        Candidate(second...second, at: WallTime(seconds: second), Story.settings, relation)
    }

    /// Its pods started at 1,000 and worked until 5,000.
    private func order(_ all: [Candidate]) -> [Int64] {
        var onset = Onset(failing: WallTime(seconds: 5001))
        onset.worked = (WallTime(seconds: 5000), 1000)
        return Candidate.nearest(all, to: onset).shown.map(\.revisions.lowerBound)
    }

    @Test func theChangesJustBeforeTheFailureLead() {
        var addition = change(4999, .backend)
        addition.isAddition = true
        let all = [
            change(900, .itself), change(2000, .input), change(2001, .elsewhere),
            change(2002, .unused), change(4950, .backend), change(4980, .policy),
            change(4990, .policy), change(4995, .elsewhere), addition, change(5100, .itself),
        ]
        #expect(order(all) == [4950, 4990, 4980, 4999, 5100, 2000, 4995])
    }

    @Test(arguments: UInt64(0)..<20) func noiseDoesNotCrowdOutAnEarlierEdit(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let edit = Int64.random(in: 1000..<4800, using: &random)
        var all = [change(edit, .policy)]
        for second in Int64(4800)..<5200 {
            let relation = [Relation.neighbour, .unused, .elsewhere].shuffled(using: &random)[0]
            var noise = change(second, relation)
            noise.isByProgram = relation == .neighbour
            all.append(noise)
        }
        #expect(order(all).firstIndex(of: edit) == 1)
        #expect(order(all) == order(all.shuffled(using: &random)))
    }

    @Test func busyNeighboursDoNotCrowdOutWhatItUses() {
        let all = (4980..<5000).map { change($0, .neighbour) } + [change(2000, .input)]
        #expect(order(all).count == Candidate.shownMax && order(all).last == 2000)
    }

    @Test func anotherApplicationsChangesAreNotLinked() async throws {
        var story = try Story.healthy()
        func binding(_ role: String, _ account: String) -> JSON {
            [
                "roleRef": ["kind": "Role", "name": .string(role)],
                "subjects": [["kind": "ServiceAccount", "name": .string(account)]],
            ]
        }
        let other: JSON = ["spec": ["podSelector": ["matchLabels": ["app": "other"]]]]
        let cases: [(kind: ResourceKind, name: String, body: JSON, isLinked: Bool)] = [
            (.configMap, "settings", [:], true), (.configMap, "other", [:], false),
            (.networkPolicy, "all", ["spec": ["podSelector": [:]]], true),
            (.networkPolicy, "other", other, false), (.service, "other", [:], false),
            (.roleBinding, "own", binding("own", "default"), true), (.role, "own", [:], true),
            (.roleBinding, "other", binding("other", "other"), false), (.role, "other", [:], false),
            (.resourceQuota, "any", [:], true), (.storageClass, "any", [:], false),
        ]
        for one in cases { story.write(ObjectID(one.kind, "shop", one.name), one.body) }
        try story.run(crashes: true)
        let around = try await story.circumstances().neighbourhood
        for one in cases {
            let id = ObjectID(one.kind, "shop", one.name)
            #expect(
                try await around.isLinked(id, around: [story.now], story) == one.isLinked, "\(id)")
        }
    }

    @Test func settingsLeadToBackends() async throws {
        var story = try Story.healthy()
        story.write(Story.settings, ["data": ["a": "http://stock:80/", "b": "u@db-0.db.data.svc"]])
        story.write(ObjectID(.service, "data", "db"), ["spec": ["selector": ["app": "pg"]]])
        let template: JSON = ["metadata": ["labels": ["app": "pg"]]]
        story.write(ObjectID(.statefulSet, "data", "pg"), ["spec": ["template": template]])
        try story.run(crashes: true)
        let around = try await story.circumstances().neighbourhood
        let expected: [ObjectID: Relation] = [
            Story.web: .itself, Story.settings: .input,
            ObjectID(.service, "shop", "stock"): .backend,
            ObjectID(.endpoints, "data", "db"): .backend,
            ObjectID(.statefulSet, "data", "pg"): .backend,
            ObjectID(.networkPolicy, "data", "a"): .policy, ObjectID(.role, "shop", "a"): .policy,
            ObjectID(.service, "shop", "a"): .neighbour, ObjectID(.clusterRole, "", "a"): .cluster,
            ObjectID(.secret, "shop", "a"): .unused, ObjectID(.service, "a", "stock"): .elsewhere,
        ]
        for (id, relation) in expected { #expect(around.relation(of: id) == relation, "\(id)") }
    }

    @Test(arguments: UInt64(0)..<20) func samplingFindsTheExactMoment(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        var story = try Story.healthy()
        story.now += 1 << Int64.random(in: 0...17, using: &random)
        let (last, isImported) = (story.now, Bool.random(using: &random))
        try story.run(crashes: true, contents: isImported ? "b" : "a")
        story.now += 1 << Int64.random(in: 0...17, using: &random)
        let found = try await story.circumstances()
        #expect(found.isComplete && found.onset.worked?.time.seconds == last)
        let images = found.images.map { "\($0.name) \($0.before) \($0.after) \($0.revision)" }
        #expect(images == (isImported ? ["any a b \(last + 2)"] : []))
        let starved = try await story.circumstances(budget: 50)
        #expect(!starved.isComplete && starved.onset.worked == nil)
    }

    @Test(arguments: UInt64(0)..<5) func onlyAProgramsRepeatsAreDropped(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var filter = RepeatFilter()
        var counts: [String: Int] = [:]
        for second in Int64(0)..<600 {
            let manager = ["helm", "kubectl-edit", "one", "two"].shuffled(using: &random)[0]
            let key = Bool.random(using: &random) ? "a" : "b"
            var entry = JournalEntry(time: WallTime(seconds: second))
            entry.add(
                [.put(key: Bytes(key.utf8), value: [], lease: 0)],
                by: JournalEntry.Author(user: "ada", manager: manager, isController: false))
            counts[manager + key, default: 0] += manager == "one" || manager == "two" ? 1 : 0
            let passes = counts[manager + key, default: 0] <= RepeatFilter.passedMax
            guard
                case .put(_, let value, _)? = entry.leading(CommitRequest(mutations: [])).mutations
                    .first
            else {
                Issue.record("the commit has no entry")
                return
            }
            #expect(filter.entry(value) == (passes ? entry : nil))
        }
    }
}
