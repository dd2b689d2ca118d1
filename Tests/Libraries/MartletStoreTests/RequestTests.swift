import Basics
import HTTP
import MartletStore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct RequestTests {
    private struct Job: Codable, Equatable {
        var name: String
    }

    @Test(arguments: Way.all) func `An empty range has no keys`(way: Way) async throws {
        try await way.with { store in
            for key: [UInt8] in [[0], [1], [97], [98]] { try await store.put(key, []) }
            for (start, end): ([UInt8], [UInt8]) in [([97], []), ([97], [0]), ([], [0]), ([], [])] {
                #expect(try await store.count(.from(start, to: end)) == 0)
                try await store.delete(.from(start, to: end))
                try await store.transaction { $0.delete(.from(start, to: end)) }
            }
            try await store.transaction { work in
                work.delete(.from([0], to: [1]))
                work.put([0], [])
            }
            #expect(try await store.count(.prefix("")) == 4)
        }
    }

    @Test(arguments: Way.all) func `Keys, conditions and leases work alike`(way: Way) async throws {
        try await way.with { store in
            let first = try await store.put("a", "1".utf8)
            #expect(try await !store.compareAndSwap("a", revision: nil, to: "x".utf8))
            #expect(try await store.compareAndSwap("a", revision: first, to: "2".utf8))
            #expect(try await store.get("a", at: first)?.text == "1")
            #expect(try await store.local.get("a")?.text == "2")
            let lease = try await store.grantLease(seconds: 600)
            try await store.put("b", [], lease: lease)
            try await store.renew(lease)
            try await store.revoke(lease)
            #expect(try await store.count(.prefix("")) == 1)
            #expect(await errorCode { try await store.renew(lease) } == .leaseNotFound)
            try await store.compact(to: first + 1)
            #expect(await errorCode { try await store.get("a", at: first) } == .compacted)
            #expect(await errorCode { try await store.get("a", at: .max) } == .invalidArgument)
            #expect(await errorCode { try await store.put("", []) } == .invalidArgument)
            let health = try await store.health()
            #expect(health.isHealthy && health.replicas.contains(health.leader ?? ""))
            #expect(health.replicas.count == (way == .simulated ? 3 : 1))
            #expect(health.revision == first + 3)
        }
    }

    @Test(arguments: Way.all) func `Typed keys keep their order and name bad data`(way: Way)
        async throws
    {
        try await way.with { store in
            let jobs = KeyPrefix<Int, Job>("jobs/")
            for id in [10, -3, 9] { try await store.put(jobs[id], Job(name: "job \(id)")) }
            #expect(try await store.range(jobs).map(\.id) == [-3, 9, 10])
            #expect(try await store.get("jobs/0000000000000000009")?.text == #"{"name":"job 9"}"#)
            let motto = TypedKey("motto", codec: .text)
            try await store.transaction { work in
                let last = try #require(try await work.range(jobs, limit: 1, reversed: true).first)
                work.delete(jobs[last.id])
                try work.put(motto, last.value.name)
            }
            #expect(try await store.get(motto) == "job 10")
            #expect(try await store.get(jobs[10]) == nil)
            for (key, value) in [("jobs/x", "{}"), ("jobs/0000000000000000001", "[")] {
                try await store.put(key, value.utf8)
                let error = await #expect(throws: DecodingError.self) {
                    try await store.range(jobs)
                }
                #expect("\(error as Any)".contains(key))
                try await store.delete(.key(key))
            }
        }
    }

    @Test func `Numbers sort as their IDs do, and only those IDs are read`() {
        var random = SeededRandom(seed: 1)
        let numbers: [Int64] =
            [.min, -1, 0, .max]
            + (0..<500).map { Int64.random(in: .min ... .max, using: &random) >> ($0 % 64) }
        let ids = numbers.map(\.idBytes).sorted { $0.lexicographicallyPrecedes($1) }
        #expect(ids.map(Int64.init(idBytes:)) == numbers.sorted())
        let zeros = String(repeating: "0", count: 18)
        for text in ["", "7", "+" + zeros, "x0" + zeros, "-" + zeros, "9999999999999999999"] {
            #expect(Int64(idBytes: Array(text.utf8)) == nil, "\(text)")
        }
    }

    @Test(arguments: Way.all) func `A transaction reads and writes as a dictionary does`(way: Way)
        async throws
    {
        try await way.with { store in
            var random = SeededRandom(seed: 2)
            var model: [String: UInt8] = [:]
            func key() -> String {
                String("abcdef".shuffled(using: &random).prefix(.random(in: 1...2, using: &random)))
            }
            for round in 0..<UInt8(60) {
                try await store.transaction(attempts: 1) { work in
                    for _ in 0..<10 {
                        let (start, end) = (key(), key())
                        let within = model.filter { start <= $0.key && $0.key < end }
                        switch Int.random(in: 0..<10, using: &random) {
                        case 0:
                            work.delete(.from(start, to: end))
                            for key in within.keys { model[key] = nil }
                        case 1:
                            work.delete(start)
                            model[start] = nil
                        case 2:
                            #expect(try await work.get(start)?.value.first == model[start])
                        case 3, 4:
                            let limit = Int.random(in: 1...5, using: &random)
                            let reversed = Bool.random(using: &random)
                            let expected = within.sorted { ($0.key < $1.key) != reversed }
                            let found = try await work.range(
                                .from(start, to: end), limit: limit, reversed: reversed)
                            #expect(found.map(\.key) == expected.prefix(limit).map(\.key))
                            #expect(found.map(\.value) == expected.prefix(limit).map { [$0.value] })
                        default:
                            work.put(start, [round])
                            model[start] = round
                        }
                    }
                }
                let stored = try await store.range(.prefix("")).entries.map {
                    ($0.key, $0.value[0])
                }
                #expect(Dictionary(uniqueKeysWithValues: stored) == model)
            }
        }
    }

    @Test(arguments: Way.all) func `A limit narrows the conflicts to the keys that were seen`(
        way: Way
    ) async throws {
        let cases: [(other: Write, reversed: Bool, conflicts: Bool)] = [
            (.put("q/9", []), false, false), (.delete("q/6"), false, false),
            (.put("q/40", []), false, false), (.put("q/1", []), false, true),
            (.put("q/3", []), false, true), (.put("q/4", [1]), false, true),
            (.delete("q/4"), false, true), (.put("q/1", []), true, false),
            (.delete("q/2"), true, false), (.put("q/9", []), true, true),
            (.delete("q/4"), true, true),
        ]
        try await way.with { store in
            for (number, one) in cases.enumerated() {
                try await store.delete(.prefix("q/"))
                for key in ["q/2", "q/4", "q/6"] { try await store.put(key, []) }
                let isDone = try? await store.transaction(attempts: 1) { work in
                    _ = try await work.range(.prefix("q/"), limit: 2, reversed: one.reversed)
                    _ = try await store.transaction(then: [one.other])
                    work.put("result", [])
                    return true
                }
                #expect((isDone == nil) == one.conflicts, "case \(number)")
            }
        }
    }

    @Test func `A client refuses endpoints that do not fit its security`() async {
        for endpoints in [[], ["host"], ["https://host:1"], ["host:0"], ["http://host:1/path"]] {
            #expect(
                await errorCode { try await StoreClient.connect(endpoints, security: .plaintext) }
                    == .invalidArgument, "\(endpoints)")
        }
        #expect(
            await errorCode {
                try await StoreClient.connect(["host:1"], security: .tls(authority: "", key: ""))
            } == .invalidArgument)
    }

    @Test func `A request ends at its timeout`() async throws {
        let server = try KeyspaceStore()
        let port = try await Way.serve(server)
        let client = try await StoreClient.connect(["127.0.0.1:\(port.port)"], security: .plaintext)
        let lease = try await client.grantLease(seconds: 600)
        server.heldRenewals.withLock { $0 = [] }
        let error = await #expect(throws: EmbeddedStoreError.self) {
            try await client.withTimeout(.milliseconds(20)).renew(lease)
        }
        #expect(error?.code == .unavailable && error?.description.contains("0.02") == true)
        client.close()
        #expect(await errorCode { try await client.get("a") } == .closed)
        await port.stop()
    }
}
