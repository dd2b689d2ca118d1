import MartletStore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct SurvivorTests {
    @Test func `A replica without a quorum is read, saved and recovered`() async throws {
        let folder = TemporaryDirectory()
        defer { withExtendedLifetime(folder) {} }
        let path = folder.path
        let peers = ["a": "127.0.7.3:23801", "b": "127.0.7.3:23802", "c": "127.0.7.3:23803"]
        @Sendable func open(_ name: String, waits: Bool = true) async throws -> EmbeddedStore {
            let replication = Replication(name: name, peers: peers, security: .plaintext)
            return try await .open(
                "\(path)/\(name)", replication: replication, waitsForQuorum: waits)
        }
        var stores: [EmbeddedStore] = []
        for task in ["a", "b", "c"].map({ name in Task { try await open(name) } }) {
            stores.append(try await task.value)
        }
        while await errorCode({ try await stores[0].put("k", "v".utf8) }) == .unavailable {}
        for store in stores.reversed() { try await store.close() }

        let survivor = try await open("a", waits: false)
        let impatient = survivor.withTimeout(.milliseconds(200))
        #expect(await errorCode { try await impatient.get("k") } == .unavailable)
        #expect(try await survivor.local.get("k")?.text == "v")
        let health = try await survivor.withTimeout(.seconds(2)).health()
        #expect(!health.isHealthy && health.leader == nil && health.replicas == ["a", "b", "c"])
        try await survivor.snapshot(to: path + "/copy", local: true)
        #expect(
            await errorCode {
                try await EmbeddedStore.recover(path + "/a", toSnapshot: path + "/x")
            }
                == .invalidArgument)
        try await survivor.close()

        let found = try await EmbeddedStore.recover(path + "/a", toSnapshot: path + "/recovered")
        #expect(found.isComplete && found.revision == health.revision)
        for name in ["/copy", "/recovered"] {
            try await EmbeddedStore.restore(snapshot: path + name, to: path + name + ".data")
            let store = try await EmbeddedStore.open(path + name + ".data")
            #expect(try await store.get("k")?.text == "v")
            try await store.close()
        }
    }
}
