import Basics
import Documents
import FieldManagement
import Kinds
import Objects
import Rewinding
import Testing

@Suite struct HelmTests {
    private func manager(_ name: String, _ kind: ResourceKind = .configMap) -> FieldManager {
        FieldManager(kind: kind, name: name, now: WallTime(seconds: 1))
    }

    private func part(_ object: Object, by name: String = "helm") -> Object {
        object.edited {
            $0.setAnnotation(HelmRecord.nameKey, "web")
            $0.setAnnotation(HelmRecord.namespaceKey, "shop")
            manager(name, object.kind).track(&$0.json, old: nil)
        }
    }

    @Test(arguments: [false, true])
    func `What an upgrade added goes with its record, but for data and copies`(isAction: Bool)
        throws
    {
        let record = try make(
            .secret, "sh.helm.release.v1.web.v2",
            "metadata: {labels: {owner: helm, name: web, version: '2'}}")
        let kept = "metadata: {annotations: {helm.sh/resource-policy: keep}}"
        let added = try [
            make(.configMap, "added"), make(.secret, "kept", kept), storage("data").claim,
        ]
        let written = [record] + added.map { part($0) }
        let now = written + [part(try make(.configMap, "copy"), by: "kubectl")]
        var subjects = Subject.between([], at: 1, and: now)
        #expect(try decide(subjects, then: [], now: now).summary == [])
        subjects[0].supersedesRelease = true
        #expect(
            try decide(subjects, then: [], now: now, excluding: [ObjectName(record)]).summary == [])
        if isAction { subjects = try written.map { try Subject(action: nil, $0, now: $0) } }
        let outcome = try decide(subjects, then: [], now: now)
        #expect(outcome.summary == ["delete added", "delete \(record.name)"])
        #expect(outcome.text.contains("Helm no longer knows it"))
        #expect(
            try decide(subjects, then: [], now: now, prunes: true).writes.count == subjects.count)
    }

    @Test(arguments: 0..<60 as Range<UInt64>)
    func `A rewind gives every field back to its managers`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var versions = [part(try make(.configMap, "settings"))]
        for index in 0..<6 {
            var wanted: JSON = ["apiVersion": "v1", "kind": "ConfigMap"]
            for key in ["a", "b", "c"] where Bool.random(using: &random) {
                wanted.set(Bool.random(using: &random) ? "1" : "2", at: "data", key)
            }
            var next = versions[index]
            next.json = try manager(Bool.random(using: &random) ? "helm" : "ada")
                .apply(wanted, to: next.json, force: true)
            versions.append(next)
        }
        let (then, now) = (versions[2], versions[6])
        var subject = Subject(ObjectName(now), .state, then: then, at: 1, now: now)
        subject.edits = (2..<6).reversed().map {
            .init(before: versions[$0], after: versions[$0 + 1])
        }
        let result = try decide([subject], then: [then], now: [now]).applied(to: [now])[0]
        #expect(result.metadata["managedFields"] == then.metadata["managedFields"])
    }

    @Test func `An overwritten value no longer belongs to whoever set it`() throws {
        func set(_ value: JSON, in old: Object, by name: String) -> Object {
            old.edited {
                $0.json.set(value, at: "data", "a")
                manager(name).track(&$0.json, old: old.json)
            }
        }
        let then = part(try make(.configMap, "settings", "data: {a: good}"))
        let end = set("bad", in: then, by: "helm")
        let now = set("worse", in: end, by: "ada")
        let outcome = try decide([Subject(action: then, end, now: now)], then: [then], now: [now])
        #expect(try outcome.written("settings").json == then.json)
    }
}
