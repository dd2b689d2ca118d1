import Basics
import Documents
import Kinds
import Objects
import Store
import TestSupport
import Testing

/// An undo beside a stored value that cannot be decoded.
@Suite(.timeLimit(.minutes(2)))
struct UnreadableUndoTests {
    private let cluster: TestCluster
    private let maps = TestCluster.configMaps
    private let key = ResourceKind.configMap.key(namespace: "default", name: "bad")
    private let garbage = Bytes("not an object".utf8)

    init() async throws { cluster = try await TestCluster() }

    private func damage(_ key: Bytes) async throws {
        _ = try await cluster.store.commit(
            CommitRequest(mutations: [.put(key: key, value: garbage, lease: 0)]))
    }

    private func rewind(to revision: Int64, prune: Bool = false) async -> TestCluster.Answer {
        await cluster.ask(
            "POST", "/martlet/v1/rewind?namespace=default&to=\(revision)&prune=\(prune)")
    }

    private func exists(_ name: String) async -> Bool {
        await cluster.ask("GET", maps + "/" + name).status == 200
    }

    private func isUntouched() async throws -> Bool {
        try await cluster.store.range(RangeRequest(.key(key))).keyValues.first?.value == garbage
    }

    @Test(arguments: ["before", "overwritten", "new"], [false, true])
    func itIsNamedAndLeftAlone(when: String, prune: Bool) async throws {
        try await cluster.create(maps, TestCluster.configMap("lost"))
        if when == "before" { try await damage(key) }
        if when == "overwritten" { try await cluster.create(maps, TestCluster.configMap("bad")) }
        let start = cluster.store.revision
        if when != "before" { try await damage(key) }
        _ = await cluster.ask("DELETE", maps + "/lost")
        try await cluster.create(maps, TestCluster.configMap("newer"))
        let answer = await rewind(to: start, prune: prune)
        // It may have been given to the object that would be pruned.
        let isRefused = prune && when == "overwritten"
        #expect(answer.status == (isRefused ? 409 : 200), "\(answer.text)")
        #expect(answer.text.contains(isRefused ? "configmaps/default/bad" : "configmap/bad"))
        #expect(await exists("lost") == !isRefused)
        #expect(await exists("newer") == (isRefused || !prune))
        #expect(try await isUntouched())
    }

    @Test func anUnreadablePastDoesNotMakeAnObjectNew() async throws {
        try await damage(key)
        let start = cluster.store.revision
        _ = try await cluster.store.commit(CommitRequest(mutations: [.delete(key: key)]))
        try await cluster.create(maps, TestCluster.configMap("bad"))
        let answer = await rewind(to: start, prune: true)
        #expect(answer.json["leftOut"] == 1, "\(answer.text)")
        #expect(await exists("bad"))
    }

    @Test func anUnreadableClaimStopsARemoval() async throws {
        let start = cluster.store.revision
        try await cluster.create(maps, TestCluster.configMap("newer"))
        try await damage(ResourceKind.persistentVolumeClaim.key(namespace: "default", name: "c"))
        let answer = await rewind(to: start, prune: true)
        #expect(answer.status == 409)
        #expect(answer.message.contains("/registry/persistentvolumeclaims/default/c"))
        #expect(await exists("newer"))
    }

    @Test func itReturnsOnceItsKeyIsDeleted() async throws {
        try await cluster.create(TestCluster.pods, TestCluster.pod("p"))
        let start = cluster.store.revision
        let key = ResourceKind.pod.key(namespace: "default", name: "p")
        try await damage(key)
        _ = try await cluster.store.commit(CommitRequest(mutations: [.delete(key: key)]))
        #expect(await rewind(to: start).status == 200)
        #expect(await cluster.ask("GET", TestCluster.pods + "/p").status == 200)
    }
}
