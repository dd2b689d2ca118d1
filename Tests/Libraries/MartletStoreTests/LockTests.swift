import Basics
import Foundation
import HTTP
import MartletStore
import NIOCore
import NIOPosix
import TestSupport
import Testing

extension KeyValueStore {
    fileprivate func untilCancelled() async { try? await clock.sleep(for: .seconds(3600)) }
}

@Suite(.timeLimit(.minutes(5))) struct LockTests {
    @Test(arguments: Way.all) func `Holders take turns with rising tokens`(way: Way) async throws {
        try await way.with { store in
            let (count, tokens) = (TypedKey<Int>("count"), Locked<[Int64]>([]))
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                for _ in 0..<8 {
                    tasks.addTask {
                        try await store.withLock("lock", seconds: 60) { lock in
                            tokens.withLock { $0.append(lock.fencingToken) }
                            try await lock.store.put(count, (store.get(count) ?? 0) + 1)
                        }
                    }
                }
                try await tasks.waitForAll()
            }
            #expect(try await store.get(count) == 8)
            #expect(tokens.withLock { $0 == Set($0).sorted() })
            #expect(try await store.count(.prefix("lock/")) == 0)
        }
    }

    @Test(arguments: Way.all) func `What a lock cannot do is refused`(way: Way) async throws {
        try await way.with { store in
            let lease = try await store.grantLease(seconds: 600)
            let revision = try await store.put("data/1", [])
            let refusals = try await store.withLock("lock", seconds: 60) { lock in
                try await lock.store.withLock("inner", seconds: 60) { _ in }
                return await [
                    errorCode { try await lock.store.revoke(lease) },
                    errorCode { try await lock.store.compact(to: revision) },
                    errorCode { try await store.withLock("data") { _ in } },
                ]
            }
            #expect(refusals == [.invalidArgument, .invalidArgument, .invalidArgument])
            #expect(try await store.count(.prefix("")) == 1)
        }
    }

    @Test func `A lock outlasts a server that hangs`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let (own, hang) = (MultiThreadedEventLoopGroup(numberOfThreads: 1), Locked(true))
        let servers = try await [Way.serve(store, on: own), Way.serve(store)]
        let client = try await StoreClient.connect(
            servers.map { "127.0.0.1:\($0.port)" }, security: .plaintext)
        let code = await errorCode {
            try await client.withLock("lock", seconds: 9) { lock in
                own.next().execute { while hang.withLock({ $0 }) { usleep(10_000) } }
                defer { hang.withLock { $0 = false } }
                try await client.clock.sleep(for: .seconds(10))
                try await lock.store.put("k", [])
            }
        }
        #expect(code == nil)
        client.close()
        for server in servers { await server.stop() }
        try await own.shutdownGracefully()
    }

    @Test(arguments: Way.all) func `A waiter that gives up leaves the queue`(way: Way) async throws
    {
        try await way.with { store in
            try await store.withLock("lock", seconds: 60) { _ in
                let refusal = await errorCode {
                    try await store.withLock("lock", waits: false) { _ in }
                }
                #expect(refusal == .locked)
                try await withThrowingTaskGroup(of: Void.self) { waiters in
                    waiters.addTask { try await store.withLock("lock", seconds: 60) { _ in } }
                    try await wait(for: 2, under: "lock/", in: store)
                    waiters.cancelAll()
                    #expect(await errorCode { try await waiters.next() } == .cancelled)
                }
                #expect(try await store.count(.prefix("lock/")) == 1)
            }
        }
    }

    @Test(arguments: Way.all) func `A lost lock cancels its holder and fences its writes`(way: Way)
        async throws
    {
        try await way.with { store in
            let outcome = await errorCode {
                try await store.withLock("lock", seconds: 60) { lock in
                    let revision = try await lock.store.put("k", [1])
                    #expect(try await store.get("k")?.revision == revision)
                    #expect(try await !lock.store.compareAndSwap("k", revision: nil, to: []))
                    try await store.delete(.prefix("lock/"))
                    await store.untilCancelled()
                    #expect(await errorCode { try await lock.store.put("k", [2]) } == .lockLost)
                    let late = await errorCode {
                        try await lock.store.transaction { work in work.delete("k") }
                    }
                    #expect(late == .lockLost)
                }
            }
            #expect(outcome == .lockLost)
            let kept = try await store.get("k")
            #expect(kept?.value == [1])
        }
    }

    @Test(arguments: Way.all) func `An election shows each leader in turn`(way: Way) async throws {
        try await way.with { store in
            let leaders = store.leaders(of: "boss").makeAsyncIterator()
            #expect(try await leaders.next() == .some(nil))
            async let second: Void = {
                try await wait(for: 1, under: "boss/", in: store)
                try await store.withLeadership(of: "boss", value: "b".utf8, seconds: 60) { _ in }
            }()
            try await store.withLeadership(of: "boss", value: "a".utf8, seconds: 60) { own in
                try await wait(for: 2, under: "boss/", in: store)
                try await own.proclaim("a2".utf8)
                #expect(try await store.leader(of: "boss")?.createRevision == own.fencingToken)
            }
            try await second
            for expected in ["a", "a2", "b", nil] {
                #expect(try await leaders.next().map(\.?.text) == .some(expected))
            }
        }
    }

    @Test(arguments: Way.all) func `A session's keys go when its body ends`(way: Way) async throws {
        try await way.with { store in
            await #expect(throws: CancellationError.self) {
                try await store.withSession(seconds: 60) { lease in
                    try await store.put("alive", [], lease: lease)
                    throw CancellationError()
                }
            }
            let left = try await store.get("alive")
            #expect(left == nil)
        }
    }

    @Test func `A session outlasts a lease of its length, and notices its end`() async throws {
        let store = try MemoryStore()
        let outcome = await errorCode {
            try await store.withSession(seconds: 9) { lease in
                try await store.put("renewed", [], lease: lease)
                try await store.put("plain", [], lease: store.grantLease(seconds: 10))
                try await wait(for: 0, under: "plain", in: store)
                #expect(try await store.get("renewed") != nil)
                store.advance(seconds: 9)
                #expect(try await store.get("renewed") == nil)
                await store.untilCancelled()
            }
        }
        #expect(outcome == .leaseNotFound)
    }

    @Test(
        .enabled(if: Way.etcdFolder != nil, "MARTLET_TEST_ETCD_FOLDER is not set"),
        arguments: [Way.martletServer, .etcdServer], [["lock", "name"], ["elect", "name", "ctl"]])
    func `etcdctl stands in the same queue`(way: Way, command: [String]) async throws {
        try await way.withClient { store, endpoint in
            let etcdctl = try await store.withLeadership(of: "name", value: [], seconds: 60) { _ in
                let etcdctl = try Way.start("etcdctl", ["--endpoints", endpoint] + command)
                try await wait(for: 2, under: "name/", in: store)
                return etcdctl
            }
            // It prints its key once it has the lock.
            let output = try #require(etcdctl.standardOutput as? Pipe).fileHandleForReading
            let printed = await withCheckedContinuation { continuation in
                Thread { continuation.resume(returning: output.availableData) }.start()
            }
            let leader = try #require(try await store.leader(of: "name"))
            #expect(printed.starts(with: leader.keyBytes))
            #expect(leader.text == (command[0] == "lock" ? "" : "ctl"))
            let next = Task { try await store.withLock("name", seconds: 60) { $0.fencingToken } }
            try await wait(for: 2, under: "name/", in: store)
            kill(etcdctl.processIdentifier, SIGTERM)
            #expect(try await next.value > leader.createRevision)
        }
    }
}
