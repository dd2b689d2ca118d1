import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Testing

struct EventRecorderTests {
    private let pod = Object(
        kind: .pod,
        json: ["metadata": ["name": "p", "namespace": "team", "uid": "u"]], revision: 9)

    private struct Recording {
        var recorder = EventRecorder()
        var random = SeededRandom(seed: 1)

        mutating func events(
            _ records: [EventRecord], at seconds: UInt64 = 0, from component: String = "c"
        ) -> [Object] {
            recorder.events(
                for: records, from: EventSource(component: component, host: "n"),
                now: WallTime(seconds: 1000 + Int64(seconds)),
                clock: MonotonicTime(nanoseconds: seconds * 1_000_000_000), using: &random)
        }
    }

    private func failure(_ message: String) -> EventRecord {
        EventRecord(.warning, "Failed", message, about: pod)
    }

    @Test func theSameAgainRaisesTheCount() {
        var recording = Recording()
        let first = recording.events([failure("why")])[0]
        #expect(first.name.hasPrefix("p.") && first.namespace == "team")
        #expect(first.json["count"] == 1)
        #expect(first.json.path("involvedObject", "kind") == "Pod")
        #expect(first.json.path("involvedObject", "uid") == "u")
        #expect(first.json.path("involvedObject", "resourceVersion") == "9")
        #expect(first.json["source"] == ["component": "c", "host": "n"])
        #expect(first.json["type"] == "Warning")
        let second = recording.events([failure("why")], at: 60)[0]
        #expect(second.name == first.name && second.uid == first.uid)
        #expect(second.json["count"] == 2)
        #expect(second.json["firstTimestamp"] == first.json["firstTimestamp"])
        #expect(second.json["lastTimestamp"] == .string(WallTime(seconds: 1060).rfc3339))
        // Another message, container or source, or much later: an event of its own.
        var inContainer = failure("why")
        inContainer.fieldPath = "spec.containers{a}"
        var others = recording.events([failure("other"), inContainer], at: 60)
        others += recording.events([failure("why")], at: 60, from: "d")
        others += recording.events([failure("why")], at: 1060)
        #expect(Set(others.map(\.name) + [first.name]).count == 5)
    }

    @Test func aDeletedObjectIsForgottenForEverySource() {
        var recording = Recording()
        func counts() -> [JSON?] {
            ["c", "d"].map { recording.events([failure("why")], from: $0)[0].json["count"] }
        }
        #expect(counts() == [1, 1])
        recording.recorder.forget(ObjectReference(pod), uid: "an earlier pod of that name")
        #expect(counts() == [2, 2])
        recording.recorder.forget(ObjectReference(pod), uid: "u")
        #expect(counts() == [1, 1])
    }

    @Test func similarEventsAreCombinedFromTheTenth() {
        var recording = Recording()
        let events = (1...12).flatMap { recording.events([failure("\($0)")], at: $0) }
        #expect(Set(events.map(\.name)).count == 10)
        #expect(events[8].json["message"] == "9")
        #expect(events[11].json["message"] == "(combined from similar events): 12")
        #expect(events[11].json["count"] == 3)
        #expect(recording.events([failure("1")], at: 20)[0].name == events[0].name)
        // They stay combined for as long as they keep coming.
        for seconds: UInt64 in [500, 1000] {
            #expect(
                recording.events([failure("\(seconds)")], at: seconds)[0].name == events[9].name)
        }
        #expect(recording.events([failure("new")], at: 2000)[0].json["message"] == "new")
    }

    @Test func aBurstIsFollowedByOneEventInFiveMinutes() {
        var recording = Recording()
        #expect((0..<40).flatMap { _ in recording.events([failure("why")]) }.count == 25)
        #expect(recording.events([EventRecord(.normal, "Started", "", about: pod)]).count == 1)
        #expect(recording.events([failure("why")], at: 299).isEmpty)
        #expect(recording.events([failure("why")], at: 300).map { $0.json["count"] } == [42])
        #expect(recording.events([failure("why")], at: 301).isEmpty)
    }

    @Test func oneCallPutsEachEventOnce() {
        var recording = Recording()
        let events = recording.events((1...25).map { failure("\($0)") })
        #expect(events.map { $0.json["count"]?.intValue } == Array(repeating: 1, count: 9) + [16])
    }

    @Test func memoryIsBounded() {
        var recording = Recording()
        let records = (0..<5000).map { index in
            var record = failure("why")
            record.uid = "\(index)"
            return record
        }
        _ = recording.events(records)
        #expect(recording.events([records[4999], records[0]]).map { $0.json["count"] } == [2, 1])
    }

    @Test func theLongestObjectNameGivesAValidName() {
        var recording = Recording()
        var record = failure("why")
        record.regarding = ObjectReference(
            .pod, namespace: "team", name: String(repeating: "a-", count: 126) + "a")
        #expect(NameRules.dnsSubdomain(recording.events([record])[0].name).isEmpty)
    }

    @Test func clusterWideObjectsHaveEventsInDefault() {
        let node = Object(kind: .node, json: ["metadata": ["name": "n"]])
        #expect(EventRecord(.normal, "R", "m", about: node).namespace == "default")
    }
}
