import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

/// Undos that come before the controllers have finished, or after owners have changed.
struct SurvivorTests {
    @Test func aClaimThatIsNotCollectedYetFollowsItsRestoredSet() throws {
        let set = try database()
        let claim = try storage("data-db-0", owner: set).claim
        let outcome = try decide(then: [set, claim], now: [claim])
        #expect(outcome.summary == ["create db", "update data-db-0"])
        #expect(outcome.applied(to: [claim]).count == 2)

        let limited = try decide(
            then: [set, claim], now: [claim],
            denying: [.permission(verb: "update", ObjectName(claim))])
        #expect(limited.summary == ["create db"])
        #expect(limited.text.contains("data-db-0 will be deleted with its owner"))
    }

    @Test func anOlderObjectOutlivesItsPrunedOwner() throws {
        let owner = try make(.configMap, "newer")
        let now = [
            owner, try make(.secret, "older", owner: owner), try make(.secret, "own", owner: owner),
        ]
        let outcome = try decide(then: [make(.secret, "older")], now: now, prunes: true)
        #expect(outcome.applied(to: now).map(\.name) == ["older"])
    }

    @Test func aClaimStaysWhenItsScaleDownIsUndoneHalfway() throws {
        let (two, one) = (
            try database(replicas: 2, policy: "whenScaled"), try database(policy: "whenScaled")
        )
        let pod = try make(.pod, "db-1", "spec: {containers: [{name: c, image: i}]}", owner: one)
        let now = [one, pod, try storage("data-db-1", owner: pod).claim]
        let outcome = try decide([Subject(action: two, one, now: one)], then: [two], now: now)
        #expect(try outcome.written("data-db-1").ownerReferences.isEmpty)
    }

    @Test(arguments: [false, true])
    func aPolicyDoesNotReturnWhileItWouldDeleteAClaim(prunes: Bool) throws {
        let set = try database(policy: "whenScaled")
        let left = [
            try make(.pod, "db-1", "spec: {containers: [{name: c, image: i}]}"),
            try storage("data-db-1").claim,
        ]
        let subjects = [try Subject(action: set, nil, now: nil)]
        let outcome = try decide(subjects, then: [set], now: left, prunes: prunes)
        let policy = try outcome.written("db").spec["persistentVolumeClaimRetentionPolicy"]
        #expect(policy?["whenScaled"] == (prunes ? "Delete" : "Retain"))
        #expect(outcome.text.contains("data-db-1 would be deleted") == !prunes)
    }

    @Test func pruningDoesNotReturnAPolicyThatWouldDeleteAnOlderClaim() throws {
        let set = try database(policy: "whenScaled")
        let left = [
            try make(.pod, "db-1", "spec: {containers: [{name: c, image: i}]}"),
            try storage("data-db-1").claim,
        ]
        let subjects = [try Subject(action: set, nil, now: nil)]
        let outcome = try decide(subjects, then: [set] + left, now: left, prunes: true)
        let policy = try outcome.written("db").spec["persistentVolumeClaimRetentionPolicy"]
        #expect(policy?["whenScaled"] == "Retain")
        #expect(outcome.text.contains("data-db-1 would be deleted, which it had then too"))
    }

    @Test func anEphemeralClaimGoesWithItsPod() throws {
        let pod = try make(.pod, "p", "spec: {containers: [{name: c, image: i}]}")
        let now = [pod, try storage("p-scratch", owner: pod).claim]
        let outcome = try decide([Subject(action: nil, pod, now: pod)], then: [], now: now)
        #expect(outcome.applied(to: now).isEmpty)
    }

    @Test func aFinalizerThatStaysIsNamed() throws {
        let then = try make(.configMap, "c")
        let now = then.edited { $0.finalizers = ["example.com/hold"] }
        let outcome = try decide(then: [then], now: [now])
        #expect(outcome.writes.isEmpty && outcome.text.contains("keeps its present finalizers"))
    }

    @Test func aLabelThatAnOperatorChangedIsNamed() throws {
        let then = try make(.configMap, "c")
        let now = then.edited { $0.setLabel("tier", "gold") }
        let subject = Subject(ObjectName(then), .state, then: then, at: 1, now: now)
        let outcome = try decide([subject], then: [then], now: [now])
        #expect(outcome.text.contains("still differs in metadata.labels.tier"))
    }
}
