import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

/// What `prune` and the removal of an action's objects must spare.
struct ExclusionTests {
    private static let exclusions = [
        ObjectName(.persistentVolumeClaim, namespace: "", name: "data-db-1"),
        ObjectName(.persistentVolumeClaim, namespace: "", name: ""),
        ObjectName(.persistentVolume, namespace: "", name: "vdata-db-1"),
    ]

    @Test(arguments: exclusions)
    func anExcludedClaimOutlivesItsOwner(excluded: ObjectName) throws {
        let set = try database(replicas: 2)
        let now = [set, try storage("data-db-1", owner: set).claim]
        let outcome = try decide(then: [], now: now, prunes: true, excluding: [excluded])
        #expect(outcome.applied(to: now).map(\.name) == ["data-db-1"])
    }

    @Test(arguments: exclusions)
    func anExcludedClaimKeepsItsMember(excluded: ObjectName) throws {
        let now = [try database(replicas: 2, policy: "whenScaled"), try storage("data-db-1").claim]
        let outcome = try decide(
            then: [database(policy: "whenScaled")], now: now, prunes: true, excluding: [excluded])
        #expect(outcome.writes.isEmpty && outcome.text.contains("keeps its replicas"))
    }

    @Test(arguments: exclusions)
    func aNamespaceStaysForAnExcludedClaim(excluded: ObjectName) throws {
        let home = try make(.namespace, "shop")
        let (subjects, now) = (
            [try Subject(action: nil, home, now: home)], [try storage("data-db-1").claim]
        )
        let spared = try decide(subjects, then: [], now: now, prunes: true, excluding: [excluded])
        #expect(spared.writes.isEmpty && spared.text.contains("is excluded"))
        let pruned = try decide(subjects, then: [], now: now, prunes: true)
        #expect(pruned.text.contains("data-db-1 is deleted with namespace/shop"))
    }

    @Test func anExcludedSecretOutlivesItsOwnerAndATypoIsNamed() throws {
        let owner = try make(.configMap, "owner")
        let now = [owner, try make(.secret, "key", owner: owner)]
        let names = ["key", "typo"].map { ObjectName(.secret, namespace: "", name: $0) }
        let outcome = try decide(then: [], now: now, prunes: true, excluding: names)
        #expect(outcome.applied(to: now).map(\.name) == ["key"])
        #expect(outcome.notes.filter { $0.hasPrefix("--exclude") }.count == 1)
        #expect(outcome.text.contains("--exclude secret/typo matches no"))
    }

    @Test(arguments: [false, true])
    func aCreationThatWasEditedLaterNeedsPrune(prunes: Bool) throws {
        let (end, now) = (try make(.configMap, "c"), try make(.configMap, "c", "data: {ada: x}"))
        var subject = try Subject(action: nil, end, now: now)
        subject.edits = [Subject.Edit(before: end, after: now)]
        let outcome = try decide([subject], then: [], now: [now], prunes: prunes)
        #expect(outcome.summary == (prunes ? ["delete c"] : []) && outcome.text.contains("later"))
    }
}
