import Basics
import EtcdAPI
import HTTP
import Keyspace
import NIOCore
import NIOEmbedded
import TestSupport
import Testing

/// Whatever is kept from an earlier request gives the result that a fresh start would.
@Suite(.timeLimit(.minutes(10)))
struct ReuseTests {
    private let users = [bytes("a"), bytes("b")]

    @Test func `Watchers that are alike share the bytes of a large event`() {
        let loop = EmbeddedEventLoop()
        let encoding = EventEncoding(on: loop)
        let value = Bytes(repeating: 1, count: 1_000_000)
        let stored = KeyValue(key: [1], value: value, createRevision: 1, modRevision: 1, version: 1)
        let events = [Event(kind: .put, keyValue: stored)]
        func isShared(_ bytes: ByteBuffer) -> Bool {
            unsafe bytes.withUnsafeReadableBytes { one in
                unsafe encoding.bytes(events).withUnsafeReadableBytes {
                    unsafe $0.baseAddress == one.baseAddress
                }
            }
        }
        let first = encoding.bytes(events)
        #expect(isShared(first))
        loop.advanceTime(by: .seconds(1))
        #expect(!isShared(first))
        loop.advanceTime(by: .seconds(1))
    }

    @Test func `Encoded watch events`() {
        var random = SeededRandom(seed: 1)
        let loop = EmbeddedEventLoop()
        defer { loop.advanceTime(by: .seconds(1)) }
        let used = EventEncoding(on: loop)
        let stored = KeyValue(key: [1], value: [], createRevision: 1, modRevision: 1, version: 1)
        let event = Event(kind: .put, keyValue: stored)
        var batches = [[event], [event], [event, event], []]
        for step in 0..<500 {
            let index = random.below(batches.count)
            if !batches[index].isEmpty, random.chance(1, in: 2) {
                // Changed in place, to sizes on both sides of the 64 KiB that are kept.
                let size = random.chance(1, in: 2) ? 3 : 65_500 + random.below(40)
                batches[index][0].keyValue.value = Bytes(repeating: UInt8(step % 256), count: size)
            }
            let fresh = EventEncoding(on: loop).bytes(batches[index])
            let isEqual = used.bytes(batches[index]) == fresh
            #expect(isEqual, "step \(step)")
        }
    }

    /// Watchers that take events at hand, many alike and at different places, against `next` alone.
    @Test func `Watch events at hand`() async throws {
        var random = SeededRandom(seed: 3)
        let store = try KeyspaceStore()
        defer { store.close() }
        let requests = (0..<24).map { number in
            var request = WatchRequest(number % 2 == 0 ? .all : .key([1]), startRevision: 2)
            request.wantsPrevious = number % 3 == 0
            request.excludesDeletes = number % 8 == 0
            return request
        }
        let watches = requests.map(store.watch)
        var seen = [[Event]](repeating: [], count: watches.count)
        for step in 0..<300 {
            let key: Bytes = [UInt8(1 + random.below(3))]
            let put = PutRequest(key: key, value: Bytes(repeating: 7, count: step))
            _ = try await store.transaction(
                TransactionRequest(success: [
                    random.chance(1, in: 5)
                        ? .deleteRange(DeleteRangeRequest(.key(key))) : .put(put)
                ]))
            for _ in 0..<random.below(12) {
                let index = random.below(watches.count)
                let bytesMax = [1, 900, 1 << 20][random.below(3)]
                seen[index] += watches[index].eventsAtHand(bytesMax: bytesMax)?.events ?? []
            }
        }
        func rest(_ watch: any WatchStream) async throws -> [Event] {
            watch.requestProgress()
            var events: [Event] = []
            while case let more = try await watch.next().events, !more.isEmpty { events += more }
            watch.cancel()
            return events
        }
        for (index, watch) in watches.enumerated() {
            #expect(!seen[index].isEmpty)
            let all = try await seen[index] + rest(watch)
            #expect(try await all == rest(store.watch(requests[index])), "watcher \(index)")
            #expect(watch.eventsAtHand(bytesMax: 1) == nil)
        }
    }

    @Test func `The identity and rights of a token`() async throws {
        var random = SeededRandom(seed: 2)
        let tokens = TokenTable()
        try await withServedStore(tokens: tokens) { store, port in
            for user in users { store.enableAuth(user: user) }
            var issued = ["forged"]
            var outcomes: Set<String> = []
            try await withChannel(port) { used in
                var (token, method) = ("forged", "Range")
                for step in 0..<300 {
                    let user = users[random.below(2)]
                    switch random.below(8) {
                    case 0: apply(.changePassword(user, passwordHash: bytes("\(step)")), store)
                    case 1: apply(.revokeRole(user: user, role: user), store)
                    case 2: apply(.grantRole(user: user, role: user), store)
                    case 3: method = method == "Range" ? "DeleteRange" : "Range"
                    case 4, 5: token = issued[max(0, issued.count - 1 - random.below(3))]
                    default: issued += [tokens.issue(for: user, store.keyspace.auth.state) ?? ""]
                    }
                    // Without the remembered session.
                    let permit = try? TokenTable().permit(token, store.keyspace.auth)
                    let remembered = try? tokens.permit(token, store.keyspace.auth)
                    #expect(remembered?.user == permit?.user)
                    #expect(remembered?.version == permit?.version)
                    // Without the connection's remembered route and metadata.
                    let expected = try await withChannel(port) { try await call($0, method, token) }
                    let found = try await call(used, method, token)
                    #expect(found == expected, "step \(step)")
                    outcomes.insert("\(expected.code)")
                }
            }
            #expect(outcomes.count == 3, "allowed, denied and unauthenticated: \(outcomes)")
        }
    }

    @Test func `Remembered passwords`() async throws {
        var random = SeededRandom(seed: 3)
        // The longest password that bcrypt reads whole, and its prefix.
        let passwords = [71, 72].map { Bytes(repeating: 0x61, count: $0) }
        let hashes = try passwords.map { try #require(Bcrypt.hash($0)) }
        try await withServedStore { store, port in
            for user in users { store.enableAuth(user: user) }
            try await withChannel(port) { channel in
                for _ in 0..<16 {
                    let (user, set, tried) = (
                        users[random.below(2)], random.below(2), random.below(2)
                    )
                    apply(.changePassword(user, passwordHash: hashes[set]), store)
                    let head: Bytes = [10, 1, user[0], 18, UInt8(passwords[tried].count)]
                    let refusal = await channel.refusal(
                        "/etcdserverpb.Auth/Authenticate", head + passwords[tried])
                    #expect((refusal == nil) == (set == tried))
                }
            }
        }
    }

    private func apply(_ change: AuthChange, _ store: KeyspaceStore) {
        KeyspaceAuth(store).change(change, by: store.keyspace.auth.permit(AuthState.root)) { _ in }
    }

    private func call(
        _ channel: GRPCChannel, _ method: String, _ token: String
    ) async throws -> GRPCStatus {
        let ear = StreamEar()
        let stream = channel.stream(
            "/etcdserverpb.KV/\(method)", receiver: ear, headers: ["token": token])
        stream.send([10, 1, UInt8(ascii: "a")])
        stream.end()
        return try await ear.status()
    }
}
