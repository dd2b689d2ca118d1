import Basics
import Documents
import Journal
import Kinds
import Objects
import Rewinding
import Testing

/// What programs wrote stays, and what was deleted returns whole.
struct ProgramTests {
    private func lock(_ holder: String, at time: Int = 0) throws -> Object {
        try make(
            .configMap, "lock", "metadata: {annotations: {leader: \(holder), renewTime: t\(time)}}")
    }

    private func nature(
        _ old: Object?, _ new: Object?, by manager: String = "operator", isInPod: Bool = true,
        user: String = "system:serviceaccount:shop:db", applies: Bool = false
    ) -> WriteNature {
        let author = JournalEntry.Author(user: user, manager: manager, isController: false)
        return WriteNature(
            from: old, to: new, by: .init(author, isInPod: isInPod, applies: applies))
    }

    @Test func `A pod's write is state unless kubectl or Helm made it`() throws {
        let (old, new) = try (make(.configMap, "c"), make(.configMap, "c", "data: {a: b}"))
        #expect(nature(old, new) == .state && nature(old, new, by: "helm-controller") == .state)
        #expect(nature(old, new, isInPod: false) == .intent)
        for tool in ["kubectl-edit", "helm", "Helm"] {
            #expect(nature(old, new, by: tool) == .intent)
        }
        let noted = old.edited { $0.setAnnotation("progress", "done") }
        #expect(nature(old, noted) == .upkeep && nature(old, noted, applies: true) == .state)
    }

    @Test func `Only a renewal goes without a journal entry`() throws {
        let (held, renewed) = try (lock("a"), lock("a", at: 1))
        #expect(nature(held, renewed, user: "ada") == .heartbeat)
        #expect(WriteNature.isHeartbeat(from: held, to: renewed))
        #expect(try nature(held, lock("b", at: 1), user: "ada") == .upkeep)
        #expect(
            nature(held, renewed.edited { $0.json["data"] = ["a": "b"] }, user: "ada") == .intent)
        let seen = try (1...2).map {
            try make(.secret, "s", "metadata: {annotations: {seen: '2026-01-0\($0)T00:00:00Z'}}")
        }
        #expect(nature(seen[0], seen[1]) == .heartbeat)
        #expect(nature(seen[0], seen[1], user: "ada") == .intent)
    }

    @Test func `A rewind leaves each field as the last program wrote it`() throws {
        for seed in 0..<UInt64(200) {
            var random = SeededRandom(seed: seed)
            let then = try make(.configMap, "c", "data: {a: x, b: x, c: x}")
            var (now, expected) = (then, then)
            var subject = Subject(ObjectName(then), .state, then: then, at: 1, now: nil)
            for step in 0..<6 {
                let (key, before) = (["a", "b", "c", "d"][random.below(4)], now)
                now.json.set(.string("v\(step)"), at: "data", key)
                if random.chance(1, in: 2) {
                    expected.json.set(.string("v\(step)"), at: "data", key)
                    subject.programs = ["operator"]
                } else {
                    subject.edits.insert(Subject.Edit(before: before, after: now), at: 0)
                }
            }
            if seed % 2 == 0 { subject.now = now } else { subject.last = now }
            let outcome = try decide([subject], then: [then], now: seed % 2 == 0 ? [now] : [])
            let result = outcome.writes.first?.object ?? now
            #expect(result.json["data"] == expected.json["data"], "seed \(seed)")
            #expect(outcome.text.contains("the program operator") == (expected != then))
        }
    }

    @Test func `A lock moves only if it is named`() throws {
        let (then, now) = try (lock("a"), lock("b").edited { $0.setLabel("bad", "yes") })
        let kept = try decide(then: [then], now: [now]).written("lock")
        #expect(kept.annotation("leader") == "b" && kept.labels.isEmpty)
        var named = try Subject(action: then, now, now: now)
        named.movesLock = true
        let outcome = try decide([named], then: [then], now: [now])
        #expect(try outcome.written("lock").annotation("leader") == "a")
        #expect(outcome.consequences.first?.contains("goes back to a") == true)
    }

    @Test func `An editor's rewind leaves a set's revisions to its controller`() throws {
        let set = try database()
        let part = try make(.controllerRevision, "db-1", "{revision: 1, data: {a: b}}", owner: set)
        let all = ObjectName(.controllerRevision, namespace: "shop", name: "")
        let outcome = try decide(
            then: [set, part], now: [], denying: [.permission(verb: "create", all)])
        #expect(outcome.summary == ["create db"] && outcome.remainders.isEmpty)
    }

    @Test func `An editor gets the claim's own volume and no other`() throws {
        let (claim, volume) = try storage("data")
        let denied: [Surroundings.Question] = [
            .permission(verb: "create", ObjectName(.persistentVolume, namespace: "", name: "")),
            .permission(verb: "update", ObjectName(volume)),
        ]
        func undo(_ claim: Object, _ then: Object, now: [Object] = []) throws -> Outcome {
            try decide(
                [Subject(action: claim, nil, now: nil)], then: [claim, then], now: now,
                denying: denied)
        }
        #expect(try undo(claim, volume).entailed == [ObjectName(volume)])
        let given = volume.edited { $0.spec.set("other", at: "claimRef", "namespace") }
        let retained = volume.edited { $0.spec["persistentVolumeReclaimPolicy"] = "Retain" }
        let remote = volume.edited { $0.setAnnotation("pv.kubernetes.io/provisioned-by", "csi") }
        let forged = claim.edited { $0.metadata["uid"] = "forged" }
        for outcome in try [
            undo(claim, volume, now: [given]), undo(claim, retained), undo(claim, remote),
            undo(forged, volume),
        ] {
            #expect(outcome.losses.count == 1 && outcome.write(to: ObjectName(volume)) == nil)
        }
        #expect(try undo(claim, retained, now: [retained]).summary.contains("update vdata"))
    }
}
