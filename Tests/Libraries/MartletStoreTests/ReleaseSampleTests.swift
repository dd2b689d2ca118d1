import Basics
import Glibc
import Host
import MartletStore
import Testing

/// The archive has a store that release 0.7 wrote, and a snapshot from before its last write.
@Suite(.serialized, .timeLimit(.minutes(2))) final class ReleaseSampleTests: Sendable {
    let root = "/tmp/martlet-embedded-sample-\(getpid())"

    init() throws {
        let tests = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(3)
        let archive = (tests + ["Releases/embedded-0.7.tar.xz"]).joined(separator: "/")
        try Files.makeDirectories(root)
        try HostProgram.output("tar", ["--no-same-owner", "-xf", archive, "-C", root])
    }

    deinit { Files.remove(root) }

    func checkKeys(of store: EmbeddedStore) async throws {
        #expect(try await store.get("colour")?.text == "blue")
        #expect(try await store.get("colour")?.revision == 3)
        #expect(try await store.get([0, 255] as [UInt8])?.value == [1, 0, 2])
        #expect(try await store.get("gone") == nil)
        try await store.revoke(#require(try await store.get("session")?.lease))
        #expect(try await store.get("session") == nil)
    }

    @Test func theDirectoryOpensWithItsHistory() async throws {
        let store = try await EmbeddedStore.open(root + "/store")
        #expect(try await store.get("colour", at: 2)?.text == "red")
        #expect(try await store.get("later")?.text == String(repeating: "0123456789", count: 1000))
        try await checkKeys(of: store)
        try await store.close()
    }

    @Test func theSnapshotIsRestored() async throws {
        try await EmbeddedStore.restore(snapshot: root + "/store.snapshot", to: root + "/copy")
        let store = try await EmbeddedStore.open(root + "/copy")
        #expect(try await store.get("later") == nil)
        try await checkKeys(of: store)
        try await store.close()
    }
}
