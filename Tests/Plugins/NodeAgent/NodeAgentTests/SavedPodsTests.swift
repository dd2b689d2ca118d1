import Basics
import Documents
import Glibc
import Host
import Kinds
import Objects
import PodRuntime
import Store
import Testing

@Suite(.timeLimit(.minutes(2))) final class SavedPodsTests {
    private let directory = "/tmp/martlet-known-\(UInt64.random(in: .min ... .max))"
    private let store = FakeStore()
    private let secret = Object(
        kind: .secret,
        json: [
            "apiVersion": "v1", "kind": "Secret",
            "metadata": ["name": "s", "namespace": "default"], "data": ["k": "dg=="],
        ])

    deinit { Files.remove(directory) }

    private func read(_ known: SavedPods, for uid: String) async throws(StoreError) -> JSON? {
        try await ObjectAccess(store: store).remembering(in: known, for: uid).get(secret.key)?.json
    }

    /// Two pods that have read the Secret.
    private func filled() async throws -> SavedPods {
        _ = await ObjectAccess(store: store).put(secret)
        let known = SavedPods(directory: directory)
        for uid in ["a", "b"] {
            known.track(uid)
            known.save(PodBuilder.pod(uid, uid: uid))
            #expect(try await read(known, for: uid) == secret.json)
        }
        try known.flush()
        return known
    }

    @Test(arguments: [FakeStore.Outage.failing(StoreError(.unavailable, "down")), .silent])
    func theNextAgentRepeatsTheLastAnswer(outage: FakeStore.Outage) async throws {
        _ = try await filled()
        store.state.withLock { $0.outage = outage }
        let known = SavedPods(directory: directory)
        #expect(known.pods.map(\.json) == ["a", "b"].map { PodBuilder.pod($0, uid: $0).json })
        #expect(try await read(known, for: "a") == secret.json)
    }

    @Test func theStoreWinsWhileItAnswers() async throws {
        let known = try await filled()
        store.state.withLock { $0.outage = .failing(.permissionDenied) }
        await #expect(throws: StoreError.permissionDenied) { try await read(known, for: "a") }
        store.state.withLock { $0.outage = nil }
        _ = try await store.commit(CommitRequest(mutations: [.delete(key: secret.key)]))
        #expect(try await read(known, for: "a") == nil)
        store.state.withLock { $0.outage = .failing(StoreError(.unavailable, "down")) }
        #expect(try await read(known, for: "b") == nil)
    }

    @Test func nothingIsSavedAfterAnErasure() async throws {
        let known = try await filled()
        known.track("unwritten")
        known.save(PodBuilder.pod("unwritten", uid: "unwritten"))
        try known.erase()
        known.track("late")
        known.save(PodBuilder.pod("late", uid: "late"))
        #expect(try await read(known, for: "late") == secret.json)
        try known.flush()
        #expect(try !Files.isPresent(directory))
        #expect(known.pods.isEmpty)
        try known.erase()
    }

    @Test func aSecretIsPrivateAndGoesWithItsLastPod() async throws {
        let known = try await filled()
        for name in try Files.entries(directory) + ["."] {
            var status = stat()
            #expect(unsafe stat(directory + "/" + name, &status) == 0)
            #expect(status.st_mode & 0o077 == 0)
        }
        known.forget("a")
        _ = try await read(known, for: "a")
        try known.flush()
        #expect(try Files.entries(directory).map { $0.prefix(5) } == ["pod-b", "read-"])
        known.release("b")
        try known.flush()
        #expect(try Files.entries(directory) == ["pod-b"])
    }

    @Test func damagedFilesAreDroppedWithWhatTheyNeeded() async throws {
        _ = try await filled()
        for name in ["pod-a", "pod-b", ".new"] { try Files.write([], to: directory + "/" + name) }
        let known = SavedPods(directory: directory)
        try known.flush()
        #expect(try known.pods.isEmpty && Files.entries(directory).isEmpty)
    }
}
