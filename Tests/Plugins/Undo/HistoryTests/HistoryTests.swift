import Basics
import Documents
import History
import Identity
import Journal
import Objects
import Pipeline
import Rewinding
import Store
import Testing

struct HistoryTests {
    @Test func fieldPathsLeaveOutBookkeeping() {
        let before: JSON = ["metadata": ["generation": 1], "ports": [["port": 80]]]
        let after: JSON = [
            "metadata": ["generation": 2], "ports": [["port": 81]], "data": ["colour": "red"],
        ]
        #expect(FieldChange.between(before, after).map(\.path) == ["ports[0].port", "data.colour"])
    }

    @Test func moments() {
        let now = WallTime(seconds: 10_000)
        #expect(Moment("42", now: now) == .revision(42))
        #expect(Moment("1h30m", now: now) == .time(WallTime(seconds: 4600)))
        #expect(Moment("1970-01-01T01:00:10+01:00", now: now) == .time(WallTime(seconds: 10)))
        #expect(Moment("1970-01-01 00:00:10Z", now: now) == .time(WallTime(seconds: 10)))
        let large = Moment.revision(1_800_000_000)
        #expect(
            large.resolvingSeconds(newestRevision: 9) == .time(WallTime(seconds: 1_800_000_000)))
        #expect(large.resolvingSeconds(newestRevision: 1_800_000_000) == large)
        #expect(Moment("99999999999999d", now: now) == .time(WallTime(seconds: 0)))
        for text in ["", "-1", "m", "10x", "1h30", "-5m", "yesterday", "99999999999999999999999d"] {
            #expect(Moment(text, now: now) == nil)
        }
    }

    @Test func manifestsInTheirUsualSpellings() throws {
        let yaml = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
        let json = #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}}"#
        let object = try JSON.parse(json)
        let texts: [String] = [
            "\u{feff}---\r\n\(yaml)--- # next\n\(yaml)---\n# empty\n", "\(json)\n\(json)\n",
            "%YAML 1.1\n---\n\(yaml)...\n---\n\(yaml)", "kind: List\nitems: [\(json), \(json)]",
            "\(json)\(json)", "\n\(json)\n  \(json)",
        ]
        for text in texts { #expect(try Manifests.parse(Bytes(text.utf8)) == [object, object]) }
        let wide: Bytes = yaml.utf8.flatMap { [$0, 0] }
        #expect(try Manifests.parse([0xff, 0xfe] + wide) == [object])
        let error = #expect(throws: APIError.self) {
            try Manifests.parse(Bytes("\(yaml)---\na: b\nc: d: e\n".utf8))
        }
        #expect(error?.message.hasPrefix("line 6:") == true)
    }

    @Test func journalNamesAuthorsAndSkipsHeartbeats() throws {
        let options = WriteOptions(user: UserInfo(name: "ada", groups: []), fieldManager: "helm")
        let lease = Bytes("/registry/leases/kube-node-lease/n".utf8)
        let heartbeat = CommitRequest(mutations: [.put(key: lease, value: [], lease: 0)])
        #expect(heartbeat.journaled(options) == heartbeat)
        let pod = Bytes("/registry/pods/default/a".utf8)
        let commit = CommitRequest(mutations: [.delete(key: pod)]).journaled(options)
        var entry: JournalEntry?
        if case .put(_, let value, _) = commit.mutations[0] { entry = JournalEntry(value) }
        #expect(entry?.author(of: pod)?.user == "ada")
        #expect(entry?.author(of: lease) == nil)
    }

    @Test func journalKeepsASessionInItsFirstFormat() throws {
        var options = WriteOptions(user: UserInfo(name: "ada", groups: []), fieldManager: "kubectl")
        let pod = Bytes("/registry/pods/default/a".utf8)
        func stored() -> Bytes {
            let commit = CommitRequest(mutations: [.delete(key: pod)]).journaled(options)
            guard case .put(_, let value, _) = commit.mutations[0] else { return [] }
            return value
        }
        #expect(JournalEntry(stored())?.client?.user == "ada")
        #expect(JournalEntry(stored())?.client?.session == nil)
        options.session = .init(
            name: "run", command: "a\u{1b}\"" + String(repeating: "b", count: 99))
        #expect(JournalEntry(stored())?.author(of: pod)?.session == options.session)
        #expect(options.session?.command == "a\"" + String(repeating: "b", count: 45))
        #expect(try JSON.parse(stored())["format"] == 1)
    }

    @Test func limitsHoldForAllDocumentsTogether() throws {
        let row = Array(repeating: "*a", count: 1000).joined(separator: ",")
        let one =
            "apiVersion: v1\nkind: A\nmetadata: {name: a}\n"
            + "a: &a \(String(repeating: "x", count: 2000))\nb: [\(row)]\n"
        #expect(try Manifests.parse(Bytes(one.utf8)).count == 1)
        for (text, reason) in [
            ("\(one)---\n\(one)", "excessive aliasing"),
            (String(repeating: "---\n", count: 100_001), "100000 documents"),
            (String(repeating: "{}", count: 100_002), "100000 documents"),
        ] {
            let error = #expect(throws: APIError.self) { try Manifests.parse(Bytes(text.utf8)) }
            #expect(error?.code == 400 && error?.message.contains(reason) == true)
        }
    }

    @Test func pathsDoNotMultiplyALongKey() {
        func document(_ value: JSON) -> JSON {
            var json: JSON = ["same": 1]
            let key = String(repeating: "k", count: 100_000)
            json.set(.array(Array(repeating: value, count: 1000)), at: "spec", key)
            return json
        }
        let changes = FieldChange.between(document(0), document(1))
        #expect(changes.map(\.path) == ["spec"] && changes[0].after == document(1)["spec"])
    }
}
