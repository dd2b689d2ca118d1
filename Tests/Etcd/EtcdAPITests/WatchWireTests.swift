import Basics
import Documents
import EtcdAPI
import EtcdMessages
import HTTP
import Keyspace
import LocalStore
import NIOCore
import NIOPosix
import Store
import TestSupport
import Testing

/// What a watch stream answers to each request on it, and calls that want a leader.
@Suite(.timeLimit(.minutes(10)))
struct WatchWireTests {
    /// What came, in order.
    private final class Ear: GRPCClientReceiver {
        private struct State {
            var responses: [WatchStreamResponse] = []
            var status: GRPCStatus?
        }

        private let state = Locked(State())

        func receive(_ message: Bytes) {
            guard let response = try? WatchStreamResponse(protobuf: message) else { return }
            state.withLock { $0.responses.append(response) }
        }

        func finished(_ status: GRPCStatus) { state.withLock { $0.status = status } }

        var status: GRPCStatus? { state.withLock { $0.status } }
        var responses: [WatchStreamResponse] { state.withLock { $0.responses } }

        func responses(_ count: Int) async throws -> [WatchStreamResponse] {
            while responses.count < count { try await Task.sleep(for: .milliseconds(1)) }
            return responses
        }

        /// Waits for the end.
        func end() async throws -> GRPCStatus {
            while true {
                if let status { return status }
                try await Task.sleep(for: .milliseconds(1))
            }
        }
    }

    private func withChannel(
        _ store: any Store, auth: (any StoreAuth)? = nil, electionMilliseconds: UInt64 = 300,
        progressMilliseconds: UInt64 = EtcdAPI.progressNotify,
        _ body: (GRPCChannel) async throws -> Void
    ) async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, group: group,
            handler: EtcdAPI.handler(
                store: store, auth: auth, electionMilliseconds: electionMilliseconds,
                progressMilliseconds: progressMilliseconds))
        let channel = GRPCChannel(
            endpoints: [.init(host: "127.0.0.1", port: server.port)], tls: nil, group: group)
        let outcome: Result<Void, any Error>
        do { outcome = .success(try await body(channel)) } catch { outcome = .failure(error) }
        channel.close()
        await server.stop()
        try outcome.get()
    }

    private func create(
        _ range: KeyRange, start: Int64 = 0, id: Int64 = 0
    ) -> WatchStreamRequest {
        var request = WatchCreateRequest(WatchRequest(range, startRevision: start))
        request.watchID = id
        return .create(request)
    }

    @Test func `What cannot be watched is refused without an id`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await withChannel(store) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            let a = bytes("a")
            let requests: [WatchStreamRequest] = [
                create(.key(a), id: 7),
                create(.key(a), id: 7),
                create(.key(a), start: -1, id: 8),
                create(KeyRange(start: bytes("b"), end: .before(a)), id: 9),
                create(KeyRange(start: a, end: .before(a)), id: 9),
                // No reason to end the stream.
                .other,
                create(.key(a), id: 9),
            ]
            for request in requests { stream.send(request.protobufBytes) }
            let found = try await ear.responses(6)
            let refusals = found.filter(\.canceled)
            #expect(refusals.allSatisfy { $0.watchID == -1 && $0.created })
            #expect(
                refusals.map(\.cancelReason) == [
                    "mvcc: duplicate watch ID provided on the WatchStream",
                    "etcdserver: mvcc: required revision has been compacted",
                    "mvcc: watcher range is empty", "mvcc: watcher range is empty",
                ])
            let made = found.filter { !$0.canceled }
            #expect(made.map(\.watchID) == [7, 9] && made.allSatisfy(\.created))
            stream.cancel()
        }
    }

    /// Also where the store has to be asked first where "now" is, as one elsewhere.
    @Test func `Answers have the order of the requests`() async throws {
        let a = KeyRange.key(bytes("a"))
        let requests: [WatchStreamRequest] = [
            create(a, id: 7), .cancel(watchID: 7),
            create(a, id: 8), create(a, id: 8), .cancel(watchID: 8),
        ]
        try await withRemoteStore { remote, store in
            for served in [store, remote] as [any Store] {
                try await withChannel(served) { channel in
                    let ear = Ear()
                    let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
                    channel.eventLoop.execute {
                        for request in requests { stream.send(request.protobufBytes) }
                    }
                    let found = try await ear.responses(requests.count)
                    #expect(found.map(\.watchID) == [7, 7, 8, -1, 8])
                    #expect(found.map(\.created) == [true, false, true, true, false])
                    #expect(found.map(\.canceled) == [false, true, false, true, true])
                    stream.cancel()
                }
            }
        }
    }

    private static let stopped = GRPCStatus(.unavailable, "etcdserver: server stopped")

    /// Go's client watches again once a stream has ended like this. From a watcher that is
    /// cancelled it takes its user's channel away.
    @Test func `Streams end with the state that they watch, and cancel no watcher`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await withChannel(store) { channel in
            let (open, late) = (Ear(), Ear())
            let first = channel.stream("/etcdserverpb.Watch/Watch", receiver: open)
            for key in ["a", "b"] { first.send(create(.key(bytes(key))).protobufBytes) }
            _ = try await open.responses(2)
            store.keyspace.stopWatches()
            let second = channel.stream("/etcdserverpb.Watch/Watch", receiver: late)
            second.send(create(.key(bytes("a"))).protobufBytes)
            for ear in [open, late] {
                let status = try await ear.end()
                #expect(status == Self.stopped)
                #expect(ear.responses.allSatisfy { !$0.canceled })
            }
        }
    }

    /// It does not know where "now" is, nor who has which rights.
    @Test(arguments: [false, true])
    func `A member without a state refuses no watcher, and makes none`(
        hasAuth: Bool
    ) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        store.hasState = false
        try await withChannel(store, auth: hasAuth ? KeyspaceAuth(store) : nil) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            stream.send(create(.key(bytes("a"))).protobufBytes)
            let status = try await ear.end()
            #expect(status == Self.stopped)
            #expect(ear.responses.isEmpty)
        }
    }

    /// The question comes before the store has said where a watcher of the stream begins.
    @Test func `Progress that is asked for at once is told`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await withChannel(store) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            for _ in 0..<2 { stream.send(create(.key(bytes("a"))).protobufBytes) }
            stream.send(WatchStreamRequest.progress.protobufBytes)
            let first = try await ear.responses(3)
            #expect(first.contains { $0.watchID == -1 && !$0.created && $0.events.isEmpty })
            stream.send(WatchStreamRequest.progress.protobufBytes)
            let second = try await ear.responses(4)
            #expect(second[3].watchID == -1 && second[3].events.isEmpty)
            stream.cancel()
        }
    }

    /// Once it is cut off, Go's client goes on behind that revision with every watcher of the
    /// stream.
    @Test(arguments: [[KeyRange.key(bytes("a"))], []])
    func `Progress does not overtake the events of who came after the question`(
        before: [KeyRange]
    ) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await store.put("b", "1")
        try await withChannel(store) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            let late = create(.key(bytes("b")), start: 1)
            let requests = before.map { create($0) } + [.progress, late]
            // At once, so that the question is open when the last one comes.
            channel.eventLoop.execute {
                for request in requests { stream.send(request.protobufBytes) }
            }
            // Each watcher's beginning, the event, and the answer to the question.
            let found = try await ear.responses(before.count + 3)
            let beginning = try #require(found.lastIndex { $0.created })
            let event = try #require(found.firstIndex { !$0.events.isEmpty })
            #expect(!found[beginning..<event].contains { $0.watchID == -1 })
            stream.cancel()
        }
    }

    /// A client has seen more elsewhere than this member has. It would go back to what it is told.
    @Test func `No progress is told below the revision from which a watcher begins`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        for value in 2...5 { try await store.put("b", "\(value)") }
        try await withChannel(store) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            let a = KeyRange.key(bytes("a"))
            stream.send(create(a, start: 10).protobufBytes)
            _ = try await ear.responses(1)
            channel.eventLoop.execute {
                // The second watcher is made after an answer would have been given.
                for request in [.progress, create(a)] { stream.send(request.protobufBytes) }
            }
            let early = try await ear.responses(2)
            #expect(early.map(\.watchID) == [0, 1])
            for value in 6...9 { try await store.put("b", "\(value)") }
            let answer = try await ear.responses(3)[2]
            #expect(answer.watchID == -1 && answer.header.revision == 9)
            stream.cancel()
        }
    }

    /// Go's client would go back to it with the one that has had newer events.
    @Test func `Progress waits for who reads history, and is as new as what others had`()
        async throws
    {
        let store = try KeyspaceStore()
        defer { store.close() }
        let value = String(repeating: "x", count: 1000)
        for _ in 0..<100 { try await store.put("b", value) }
        try await withChannel(store) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            stream.send(create(.key(bytes("a"))).protobufBytes)
            _ = try await ear.responses(1)
            let newest = try await store.put("a", "1")
            _ = try await ear.responses(2)
            let old = create(.key(bytes("b")), start: 1)
            for request in [old, .progress] { stream.send(request.protobufBytes) }
            while !ear.responses.contains(where: { $0.watchID == -1 }) {
                try await Task.sleep(for: .milliseconds(1))
            }
            let found = ear.responses
            #expect(found.last?.watchID == -1 && found.last?.header.revision == newest)
            #expect(found.reduce(0) { $0 + $1.events.count } == 101)
            stream.cancel()
        }
    }

    @Test func `A quiet watcher from a later revision on is told nothing until then`() async throws
    {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await withChannel(store, progressMilliseconds: 20) { channel in
            let ear = Ear()
            let stream = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            for start in [3, 0] as [Int64] {
                var request = WatchCreateRequest(
                    WatchRequest(.key(bytes("a")), startRevision: start))
                request.wantsProgress = true
                stream.send(WatchStreamRequest.create(request).protobufBytes)
            }
            // Both would be told at the same time.
            let early = try await ear.responses(4)
            #expect(Set(early.dropFirst().map(\.watchID)) == [1])
            try await store.put("b", "1")
            var told = ear.responses.filter { $0.watchID == 0 }
            while told.count < 2 {
                try await Task.sleep(for: .milliseconds(1))
                told = ear.responses.filter { $0.watchID == 0 }
            }
            #expect(Set(told.dropFirst().map(\.header.revision)) == [2])
            stream.cancel()
        }
    }

    @Test func `A quiet watcher that asked for it is told how far it is`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await withChannel(store, progressMilliseconds: 20) { channel in
            let (ear, other) = (Ear(), Ear())
            let told = channel.stream("/etcdserverpb.Watch/Watch", receiver: ear)
            let untold = channel.stream("/etcdserverpb.Watch/Watch", receiver: other)
            var request = WatchCreateRequest(WatchRequest(.key(bytes("a"))))
            untold.send(WatchStreamRequest.create(request).protobufBytes)
            request.wantsProgress = true
            told.send(WatchStreamRequest.create(request).protobufBytes)
            let revision = try await store.put("b", "1")
            while try await ear.responses(2).last?.header.revision != revision {
                try await Task.sleep(for: .milliseconds(1))
            }
            let found = ear.responses.dropFirst()
            #expect(found.allSatisfy { $0.watchID == 0 && !$0.created && $0.events.isEmpty })
            #expect(other.responses.count == 1)
            told.cancel()
            untold.cancel()
        }
    }

    @Test func `Without a leader calls that want one are refused, and streams end`() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        try await withChannel(store, electionMilliseconds: 20) { channel in
            let (wanting, other) = (Ear(), Ear())
            let first = channel.stream(
                "/etcdserverpb.Watch/Watch", receiver: wanting, headers: ["hasleader": "true"])
            let second = channel.stream("/etcdserverpb.Watch/Watch", receiver: other)
            for stream in [first, second] {
                stream.send(create(.key(bytes("a"))).protobufBytes)
            }
            _ = try await wanting.responses(1)
            _ = try await other.responses(1)
            #expect(wanting.status == nil)
            store.leaderID = 0
            while wanting.status == nil { try await Task.sleep(for: .milliseconds(1)) }
            let noLeader = GRPCStatus(.unavailable, "etcdserver: no leader")
            #expect(wanting.status == noLeader)
            #expect(other.status == nil)
            let late = Ear()
            let third = channel.stream(
                "/etcdserverpb.Watch/Watch", receiver: late, headers: ["hasleader": "true"])
            while late.status == nil { try await Task.sleep(for: .milliseconds(1)) }
            #expect(late.status == noLeader)
            third.cancel()
            second.cancel()
        }
    }
}
