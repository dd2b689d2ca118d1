import Basics
import Glibc
import Host
import MartletStore
import PKI
import Testing

@Suite(.serialized, .timeLimit(.minutes(2))) final class EmbeddedStoreTests: Sendable {
    let root = "/tmp/martlet-embedded-\(getpid())"

    deinit { Files.remove(root) }

    @Test func requestsSurviveReopeningAndRestoring() async throws {
        let store = try await EmbeddedStore.open(root + "/a")
        let changes = try store.watch(.prefix("")).makeAsyncIterator()
        let first = try await store.put("a", "1".utf8)
        #expect(try await !store.compareAndSwap("a", revision: nil, to: "x".utf8))
        #expect(try await store.compareAndSwap("a", revision: first, to: "2".utf8))
        #expect(try await changes.next() == store.get("a", at: first).map { .put($0) })
        let lease = try await store.grantLease(seconds: 600)
        let writes: [Write] = [.put("b", [0]), .put("c", [], lease: lease)]
        #expect(try await store.transaction(if: [.value(of: "a", is: [])], then: writes) == nil)
        #expect(try await store.transaction(then: writes) == first + 2)
        let page = try await store.range(.prefix(""), limit: 2)
        #expect(try await store.range(#require(page.rest)).entries.map(\.lease) == [lease])
        try await store.renew(lease)
        try await store.snapshot(to: root + "/snapshot")
        let deletions = try store.watch("c").makeAsyncIterator()
        try await store.revoke(lease)
        #expect(try await deletions.next() == .delete(key: "c", revision: first + 3))
        try await store.close()
        #expect(await errorCode { try await deletions.next() } == .closed)

        try await EmbeddedStore.restore(snapshot: root + "/snapshot", to: root + "/b")
        for (folder, keys) in [("/a", ["a", "b"]), ("/b", ["a", "b", "c"])] {
            let again = try await EmbeddedStore.open(root + folder)
            #expect(try await again.range(.from("a")).entries.map(\.key) == keys)
            try await again.close()
        }
    }

    @Test func aRestoreRaisesTheRevision() async throws {
        let old = try await EmbeddedStore.open(root + "/old")
        let saved = try await old.put("k", "saved".utf8)
        try await old.snapshot(to: root + "/snapshot")
        let seen = try await old.put("k", "lost".utf8)
        try await old.close()
        try await EmbeddedStore.restore(snapshot: root + "/snapshot", to: root + "/new")
        #expect(!Files.exists(root + "/new/restoring"))
        let new = try await EmbeddedStore.open(root + "/new")
        #expect(try await new.put("k", "new".utf8) == saved + 1_000_000_001)
        #expect(try await !new.compareAndSwap("k", revision: seen, to: "stale".utf8))
        #expect(
            await errorCode { try await new.watch("k", after: seen).first { _ in true } }
                == .compacted)
        try await new.close()
        let replication = Replication(
            name: "a", peers: ["a": "127.0.7.1:23821"], security: .plaintext)
        #expect(
            await errorCode {
                try await EmbeddedStore.open(root + "/new", replication: replication)
            }
                == .failed)
    }

    @Test(arguments: [1, 2])
    func aReplicaThatKeptItsDirectoryCannotUndoARestore(restores: Int) async throws {
        let host = "127.0.7.\(restores)"
        let peers = ["a": "\(host):23811", "b": "\(host):23812", "c": "\(host):23813"]
        func replication(_ name: String) -> Replication {
            Replication(name: name, peers: peers, security: .plaintext)
        }
        func open(_ name: String) -> Task<EmbeddedStore, any Error> {
            let replication = replication(name)
            return Task { try await .open("\(root)/\(name)", replication: replication) }
        }
        func restore(_ name: String) async throws {
            Files.remove("\(root)/\(name)")
            try await EmbeddedStore.restore(
                snapshot: root + "/snapshot", to: "\(root)/\(name)", replication: replication(name))
        }
        func put(_ text: String, in store: EmbeddedStore) async {
            while await errorCode({ try await store.put("k", text.utf8) }) == .unavailable {}
        }
        var stores = ["a", "b", "c"].map(open)
        try await put("saved", in: stores[2].value)
        try await stores[2].value.snapshot(to: root + "/snapshot")
        if restores == 2 {
            for store in stores { try await store.value.close() }
            for name in peers.keys { try await restore(name) }
            stores = ["a", "b", "c"].map(open)
        }
        try await put("accident", in: stores[2].value)
        for store in stores[...1] { try await store.value.close() }
        for name in ["a", "b"] { try await restore(name) }
        (stores[0], stores[1]) = (open("a"), open("b"))
        #expect(try await stores[0].value.get("k")?.text == "saved")

        // The old replica fails while it runs on, and when it is opened again.
        #expect(await errorCode { try await stores[2].value.put("k", "stale".utf8) } == .failed)
        try await stores[2].value.close()
        let error = await #expect(throws: EmbeddedStoreError.self) { try await open("c").value }
        #expect(error?.description.contains("another store than those of a, b") == true)

        try await restore("c")
        stores[2] = open("c")
        for store in stores { #expect(try await store.value.get("k")?.text == "saved") }
        for store in stores { try await store.value.close() }
    }

    @Test func badInputThrows() async throws {
        let store = try await EmbeddedStore.open(root)
        #expect(await errorCode { try await store.put("", []) } == .invalidArgument)
        #expect(
            await errorCode { try await store.put(String(repeating: "k", count: 1 << 26), []) }
                == .invalidArgument)
        #expect(await errorCode { try await store.get("a", at: .max) } == .invalidArgument)
        #expect(await errorCode { try await store.range(.from("z", to: "a"), limit: .max) } == nil)
        #expect(await errorCode { try store.watch("a", after: .max) } == .invalidArgument)
        #expect(await errorCode { try await store.grantLease(seconds: .max) } == .invalidArgument)
        #expect(await errorCode { try await store.renew(Lease(id: .min)) } == .leaseNotFound)
        try await store.compact(to: store.put("a", []))
        #expect(
            await errorCode { try await store.watch("a", after: 0).first { _ in true } }
                == .compacted)
        #expect(
            await errorCode { try await EmbeddedStore.restore(snapshot: "x", to: root) }
                == .invalidArgument)
        #expect(await errorCode { try await EmbeddedStore.open(root) } == .failed)
        try await store.close()
        try Files.write([1, 2, 3], to: root + "/member")
        #expect(await errorCode { try await EmbeddedStore.open(root) } == .failed)
    }

    @Test func replicasAgreeAndALostOneIsReplaced() async throws {
        let authority = try CertificateAuthority.create(commonName: "peers", now: .now())
        let pair = try authority.issue(
            CertificateRequest(commonName: "peer", isServer: true, isClient: true), now: .now())
        let security = Replication.Security.tls(
            authority: authority.pair.certificatePEM, certificate: pair.certificatePEM,
            key: pair.keyPEM)
        let peers = ["a": "127.0.7.1:23801", "b": "127.0.7.1:23802", "c": "127.0.7.1:23803"]
        func open(_ name: String) -> Task<EmbeddedStore, any Error> {
            let replication = Replication(name: name, peers: peers, security: security)
            return Task { try await .open("\(root)/\(name)", replication: replication) }
        }
        let lonely = open("a")
        lonely.cancel()
        #expect(await errorCode { try await lonely.value } == .cancelled)
        var stores = ["a", "b", "c"].map(open)
        while await errorCode({ try await stores[0].value.put("k", "v".utf8) }) == .unavailable {}
        try await stores[2].value.close()
        Files.remove(root + "/c")
        stores[2] = open("c")
        while await errorCode({ try await stores[1].value.replacePeer("c") }) != nil {
            try await Task.sleep(for: .milliseconds(100))
        }
        #expect(try await stores[2].value.get("k")?.text == "v")
        for store in stores { try await store.value.close() }
    }
}
