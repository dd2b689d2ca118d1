import AgentCore
import Basics
import Documents
import Host
import HostState
import Kinds
import Objects
import PodRuntime
import Resources
import Store
import Testing

/// The pods that `SavedPods` keeps in memory for a while.
@Suite(.timeLimit(.minutes(2))) final class WaitingPodsTests {
    private static let start: MonotonicTime = MonotonicTime(nanoseconds: 1_000_000_000)
    private static let end: MonotonicTime = start.advanced(milliseconds: SavedPods.waitMilliseconds)
    private static let outage: FakeStore.Outage = .failing(StoreError(.unavailable, "down"))

    private let root: String = "/tmp/martlet-waiting-\(UInt64.random(in: .min ... .max))"
    private let store: FakeStore = FakeStore()

    deinit { Files.remove(root) }

    private func pod(_ uid: String, phase: String = "Running") -> Object {
        var pod: Object = PodBuilder.pod(uid, uid: uid)
        pod.status["phase"] = .string(phase)
        return pod
    }

    /// Nil if the read fails.
    private func read(_ name: String, _ known: SavedPods, for uid: String) async -> JSON?? {
        let access = ObjectAccess(store: store).remembering(in: known, for: uid)
        let key: Bytes = ResourceKind.secret.key(namespace: "default", name: name)
        do { return .some(try await access.get(key)?.json) } catch { return nil }
    }

    private func put(_ name: String, _ value: Int) async throws {
        let metadata: JSON = ["name": .string(name), "namespace": "default"]
        let secret = Object(
            kind: .secret,
            json: [
                "apiVersion": "v1", "kind": "Secret", "metadata": metadata,
                "type": .string("test/\(value)"),
            ])
        let put: CommitRequest.Mutation = .put(
            key: secret.key, value: secret.encodeStored(), lease: 0)
        _ = try await store.commit(CommitRequest(mutations: [put]))
    }

    /// A pod that waits, and has read a Secret.
    private func waiting() async throws -> SavedPods {
        try await put("s", 1)
        let known = SavedPods(directory: root)
        known.track("job", mayWait: true, now: Self.start)
        known.save(pod("job"))
        #expect(await read("s", known, for: "job") != nil)
        return known
    }

    private func files(_ known: SavedPods) throws -> [String] {
        try known.flush()
        return try Files.entriesIfPresent(root).map { String($0.prefix(5)) }
    }

    /// What a power cut would leave of the pods: each one, and the reads that it needs.
    private func image(of folder: String, pods uids: some Sequence<String>) throws
        -> [String: [KeyValue]?]
    {
        var found: [String: [KeyValue]?] = [:]
        for uid in uids {
            let keys: [KeyValue]? = try RangeFile(path: "\(folder)/pod-\(uid)").read()
            found[uid] = keys
            for name in try #require(keys.flatMap { SavedPod($0) }).needs {
                found[name] = try RangeFile(path: "\(folder)/\(name)").read()
            }
        }
        return found
    }

    @Test func `A pod that ends in time touches no file`() async throws {
        let known: SavedPods = try await waiting()
        known.endWaits(now: Self.start.advanced(milliseconds: SavedPods.waitMilliseconds - 1))
        known.save(pod("job", phase: "Succeeded"))
        known.release("job")
        known.endWaits(now: Self.end)
        known.forget("job")
        try known.flush()
        #expect(try !Files.isPresent(root))
    }

    @Test func `A pod that lasts is written, and so are its later changes`() async throws {
        let known: SavedPods = try await waiting()
        known.endWaits(now: Self.end)
        #expect(try files(known) == ["pod-j", "read-"])
        known.save(pod("job", phase: "Failed"))
        try known.flush()
        #expect(SavedPods(directory: root).pods.map(\.json) == [pod("job", phase: "Failed").json])
    }

    @Test func `An outage ends the wait`() async throws {
        let known: SavedPods = try await waiting()
        #expect(try files(known).isEmpty)
        known.isServerAway.withLock { $0 = true }
        known.endWaits(now: Self.start)
        #expect(try files(known) == ["pod-j", "read-"])
    }

    @Test func `A stop of the agent ends the wait`() async throws {
        let known = SavedPods(directory: root)
        known.track("job", mayWait: true)
        known.save(pod("job"))
        let running = Task { await known.run() }
        running.cancel()
        await running.value
        #expect(try Files.entries(root) == ["pod-job"])
    }

    @Test func `A pod whose end a restore has undone is written`() async throws {
        let known: SavedPods = try await waiting()
        known.save(pod("job", phase: "Succeeded"))
        known.endWaits(now: Self.end)
        known.save(pod("job"))
        let running = Task { await known.run() }
        defer { running.cancel() }
        while try Files.entriesIfPresent(root).isEmpty {
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    @Test func `Only a pod that would not start after a reboot may wait`() {
        for (policy, expected) in [("Always", false), ("OnFailure", true), ("Never", true)] {
            let pod: Object = PodBuilder.pod("p", more: ["restartPolicy": .string(policy)])
            #expect(OfflineStart.safe.excusesSaving(pod) == expected)
            #expect(OfflineStart.none.excusesSaving(pod) == expected)
            #expect(!OfflineStart.all.excusesSaving(pod))
        }
    }

    /// Pods with an even number may wait. The plain side writes every pod at once.
    @Test(arguments: UInt64(0)..<12)
    func `Waiting changes no answer, and no file of the other pods`(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        let folders: [String] = [root + "/plain", root + "/waiting"]
        let (plain, waiting) = (SavedPods(directory: folders[0]), SavedPods(directory: folders[1]))
        var phases: [Int: String] = [:]
        var now: MonotonicTime = Self.start
        func compare(_ numbers: [Int]) throws {
            for side in [plain, waiting] { try side.flush() }
            let images = try folders.map { try image(of: $0, pods: numbers.map { "u\($0)" }) }
            #expect(images[0] == images[1])
        }
        for step in 0..<150 {
            let (number, secret) = (random.below(6), "s\(random.below(3))")
            let uid: String = "u\(number)"
            switch random.below(10) {
            case 0...1:
                phases[number] = ["Pending", "Running", "Succeeded"][random.below(3)]
                plain.track(uid)
                waiting.track(uid, mayWait: number.isMultiple(of: 2), now: now)
                for side in [plain, waiting] { side.save(pod(uid, phase: phases[number] ?? "")) }
            case 2...5:
                if random.chance(1, in: 3) { store.state.withLock { $0.outage = Self.outage } }
                let expected: JSON?? = await read(secret, plain, for: uid)
                #expect(await read(secret, waiting, for: uid) == expected)
                store.state.withLock { $0.outage = nil }
            case 6: try await put(secret, step)
            case 7: for side in [plain, waiting] { side.release(uid) }
            case 8:
                phases[number] = nil
                for side in [plain, waiting] { side.forget(uid) }
            default:
                now = now.advanced(milliseconds: UInt64(random.below(20_000)))
                waiting.endWaits(now: now)
            }
            #expect(plain.pods.map(\.json) == waiting.pods.map(\.json))
            try compare(phases.keys.filter { !$0.isMultiple(of: 2) })
        }
        waiting.endWaits(now: MonotonicTime(nanoseconds: .max))
        try compare(phases.filter { $0.value != "Succeeded" }.map(\.key))
        for side in [plain, waiting] {
            for number in phases.keys { side.forget("u\(number)") }
            try side.flush()
        }
        #expect(try folders.flatMap { try Files.entriesIfPresent($0) }.isEmpty)
    }
}
