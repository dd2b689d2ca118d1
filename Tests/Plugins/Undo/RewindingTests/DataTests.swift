import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

/// Owners, retention policies and replacements.
struct DataTests {
    private func dependent(_ object: Object) -> Subject {
        Subject(ObjectName(object), .dependent, then: object, at: 1, now: nil)
    }

    @Test func aDeletedSetReturnsWithItsClaimAndVolume() throws {
        let set = try database()
        let (claim, volume) = try storage("data-db-0", owner: set)
        let subjects = [
            Subject(ObjectName(set), .edit, then: set, at: 1, now: nil), dependent(claim),
        ]
        let outcome = try decide(subjects, then: [set, claim, volume], now: [])
        #expect(outcome.summary == ["create data-db-0", "create db", "create vdata-db-0"])
        let uid = try outcome.written("db").uid
        #expect(try uid != set.uid && outcome.written("data-db-0").controllerOwner?.uid == uid)

        let all = ObjectName(.persistentVolumeClaim, namespace: "shop", name: "")
        let limited = try decide(
            subjects, then: [set, claim, volume], now: [],
            denying: [.permission(verb: "create", all)])
        #expect(limited.summary == ["create db"] && limited.text.contains("data-db-0 is left out"))
    }

    @Test func aVolumeReturnsAloneOnlyIfItHadItsClaim() throws {
        let (claim, volume) = try storage("data")
        let newer = claim.edited {
            $0.metadata["uid"] = "newer"
            $0.spec["volumeName"] = "other"
        }
        let spare = try decide(then: [claim, volume], now: [newer])
        #expect(spare.summary == ["create vdata"] && spare.text.contains("created again"))
        #expect(try decide(then: [volume], now: []).summary.isEmpty)
        let retained = volume.edited { $0.spec["persistentVolumeReclaimPolicy"] = "Retain" }
        let released = try decide(then: [retained, newer], now: [newer])
        #expect(released.summary == ["create vdata"])
        #expect(try released.written("vdata").spec["claimRef"] == retained.spec["claimRef"])
    }

    @Test func aNewerClaimNeverStandsInForTheDeletedOneUnnoticed() throws {
        let (claim, volume) = try storage("data")
        let newer = claim.edited {
            $0.metadata["uid"] = "newer"
            $0.spec["volumeName"] = "other"
        }
        let (then, name) = ([claim, volume], ObjectName(claim))
        let named = Subject(name, .edit, then: claim, at: 1, now: newer)
        for subject in [try Subject(action: claim, nil, now: newer), named] {
            #expect(try decide([subject], then: then, now: [newer]).losses.map(\.name) == [name])
            #expect(try decide([subject], then: then, now: [newer], prunes: true).losses.isEmpty)
            #expect(
                try decide([subject], then: then, now: [newer], excluding: [name]).losses.isEmpty)
        }
        let rewind = try decide(then: then, now: [newer])
        #expect(rewind.losses.isEmpty)
        #expect(rewind.consequences == ["\(name) will not get its earlier data back"])
        let pods = ObjectName(.pod, namespace: "shop", name: "")
        let blind = try decide(
            then: then, now: [newer], prunes: true, denying: [.permission(verb: "list", pods)])
        #expect(blind.losses.map(\.name) == [name])
    }

    @Test func aClaimThatWasDeletedSeparatelyIsNamed() throws {
        let set = try database()
        let (claim, volume) = try storage("data-db-0")
        let outcome = try decide(
            [Subject(action: set, nil, now: nil), dependent(claim)], then: [set, claim, volume],
            now: [])
        #expect(outcome.summary == ["create db"] && outcome.text.contains("deleted separately"))
        #expect(outcome.losses.map(\.name) == [ObjectName(claim)])
    }

    @Test func undoingAScaleDownBringsTheClaimsBack() throws {
        let (two, one) = (
            try database(replicas: 2, policy: "whenScaled"), try database(policy: "whenScaled")
        )
        let (claim, volume) = try storage("data-db-1")
        let outcome = try decide(
            [Subject(action: two, one, now: one), dependent(claim)], then: [two, claim, volume],
            now: [one])
        #expect(outcome.summary == ["create data-db-1", "create vdata-db-1", "update db"])
    }

    @Test(arguments: [false, true])
    func undoingAScaleUpNeedsPrune(prunes: Bool) throws {
        let (two, one) = (
            try database(replicas: 2, policy: "whenScaled"), try database(policy: "whenScaled")
        )
        let outcome = try decide(
            [Subject(action: one, two, now: two)], then: [one],
            now: [two, storage("data-db-1").claim], prunes: prunes)
        #expect(outcome.summary == (prunes ? ["update db"] : []))
        #expect(outcome.text.contains("data-db-1"))
    }

    @Test func pruningKeepsAClaimThatOutlivedAnEarlierScaleDown() throws {
        let (two, one) = (
            try database(replicas: 2, policy: "whenScaled"), try database(policy: "whenScaled")
        )
        let claim = try storage("data-db-1").claim
        let outcome = try decide(then: [one, claim], now: [two, claim], prunes: true)
        #expect(outcome.writes.isEmpty && outcome.text.contains("data-db-1, which it had then"))
    }

    @Test func pruningIsAdvisedOnlyIfItDeletesNoClaimThatWasInUse() throws {
        let (set, map) = (try database(), try make(.configMap, "newer"))
        let (bound, owned) = (
            try storage("large").claim, try storage("data-db-0", owner: set).claim
        )
        let unbound = bound.edited { $0.spec["volumeName"] = nil }
        func advises(then: [Object] = [], _ now: Object...) throws -> Bool {
            try decide(then: then, now: now + [map]).text.contains("--prune")
        }
        #expect(try advises(unbound, set) && advises(then: [bound], bound))
        #expect(try !advises(bound) && !advises(set, owned))
        let sizes = try [0, 1].map { try database(replicas: $0, policy: "whenScaled") }
        #expect(try !advises(then: [sizes[0]], sizes[1], owned))
        for volume: JSON? in [nil, "other"] {
            let again = bound.edited {
                ($0.metadata["uid"], $0.spec["volumeName"]) = ("again", volume)
            }
            #expect(try advises(then: [bound], again) == (volume == nil))
        }
    }

    @Test func undoingACreationKeepsTheClaim() throws {
        let set = try database()
        let now = [set, try storage("data-db-0", owner: set).claim]
        let subjects = [try Subject(action: nil, set, now: set)]
        #expect(
            try decide(subjects, then: [], now: now).applied(to: now).map(\.name) == ["data-db-0"])
        // Between two commits the set would take its claim back.
        let stepwise = try decide(subjects, then: [], now: now, isOneCommit: false)
        #expect(stepwise.writes.isEmpty && stepwise.text.hasSuffix("would be deleted with it"))
        let pruned = try decide(subjects, then: [], now: now, prunes: true)
        #expect(
            pruned.applied(to: now).isEmpty && pruned.text.contains("data-db-0 is deleted with"))
    }

    @Test func pruningSparesAnOlderClaimThatWasAdopted() throws {
        let set = try database()
        let now = [set, try storage("data-db-0", owner: set).claim]
        let outcome = try decide(
            [Subject(action: nil, set, now: set)], then: [storage("data-db-0").claim], now: now,
            prunes: true)
        #expect(outcome.applied(to: now).map(\.name) == ["data-db-0"])
    }

    @Test func aReleasedVolumeKeepsRetain() throws {
        let volume = try storage("data").volume
        let retained = volume.edited { $0.spec["persistentVolumeReclaimPolicy"] = "Retain" }
        let outcome = try decide(then: [volume], now: [retained])
        #expect(outcome.writes.isEmpty && outcome.text.contains("keeps its reclaim policy"))
        let claim = try storage("data").claim
        #expect(
            try decide(then: [volume, claim], now: [retained, claim]).summary == ["update vdata"])
    }

    @Test func anImmutableFieldNeedsAReplacement() throws {
        func binding(_ role: String) throws -> Object {
            try make(.roleBinding, "team", "roleRef: {kind: ClusterRole, name: \(role)}", uid: role)
        }
        let (then, now) = (try binding("view"), try binding("admin"))
        #expect(
            try decide(then: [then], now: [now]).advice[ObjectName(now)] == "--prune replaces it")
        for outcome in [
            try decide(then: [then], now: [now], prunes: true),
            try decide([Subject(action: then, now, now: now)], then: [then], now: [now]),
        ] {
            #expect(outcome.summary == ["replace team"] && outcome.text.contains("roleRef"))
            #expect(try outcome.written("team").json["roleRef"] == then.json["roleRef"])
        }
    }

    @Test func aReplacedSetKeepsItsClaim() throws {
        let then = try database(service: "old")
        let set = try make(.statefulSet, "db", "{spec: \(database().spec)}", uid: "new")
        let claim = try storage("data-db-0", owner: set).claim
        let outcome = try decide(then: [then], now: [set, claim], prunes: true)
        #expect(outcome.summary == ["replace db", "update data-db-0"])
        #expect(outcome.applied(to: [set, claim]).count == 2)
    }

    @Test func aReplacedDependentFollowsItsReplacedOwner() throws {
        func state(_ value: String) throws -> [Object] {
            let yaml = "{data: {a: \(value)}, immutable: true}"
            let owner = try make(.configMap, "owner", yaml, uid: value)
            return [owner, try make(.configMap, "part", yaml, owner: owner)]
        }
        let (then, now) = (try state("good"), try state("bad"))
        let outcome = try decide(then: then, now: now, prunes: true)
        #expect(outcome.summary == ["replace owner", "replace part"])
        #expect(outcome.applied(to: now).count == 2)
    }

    @Test func aRegeneratedPasswordIsNamed() throws {
        let owner = try make(.configMap, "operator")
        let then = try make(.secret, "login", "data: {password: YQ==}", owner: owner)
        let now = try make(.secret, "login", "data: {password: Yg==}", uid: "new", owner: owner)
        let outcome = try decide(then: [owner, then], now: [owner, now])
        #expect(outcome.writes.isEmpty && outcome.text.contains("still differs in data.password"))
    }

    @Test func whatIsUnknownIsAskedFor() throws {
        let map = try make(.configMap, "c")
        let decision = Rewind(Subject.between([map], at: 1, and: [])).decide(in: .init(), seed: 1)
        var questions: Set<Surroundings.Question> = []
        if case .needs(let asked) = decision { questions = asked }
        #expect(
            questions == [.object(ObjectName(.namespace, namespace: "", name: "shop"), at: nil)])
    }

    @Test func `A pruned claim names the pod that it waits for`() throws {
        let (claim, volume) = try storage("data")
        let pod = try make(
            .pod, "db-0",
            """
            spec:
              containers: [{name: main, image: db}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
            """)
        let subjects = try [claim, volume].map { try Subject(action: nil, $0, now: $0) }
        let outcome = try decide(subjects, then: [], now: [claim, volume, pod], prunes: true)
        #expect(outcome.summary == ["delete data", "delete vdata"])
        #expect(outcome.text.contains("stays Terminating until pod/db-0 has ended"))
    }
}
