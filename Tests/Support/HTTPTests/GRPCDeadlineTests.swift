import Basics
import HTTP
import NIOCore
import NIOPosix
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5)))
struct GRPCDeadlineTests {
    private final class Listener: GRPCMessageReceiver {
        let events: Locked<[String]>

        init(_ events: Locked<[String]>) { self.events = events }

        func receive(_ message: Bytes) {}
        func receiveEnd() {}
        func cancelled() { events.withLock { $0.append("cancelled") } }
    }

    private let events = Locked<[String]>([])
    private let replies = Locked<[GRPCReply]>([])

    /// Makes each call on one connection, as a client that keeps no time itself.
    private func codes(_ calls: [(String, String)]) async throws -> [GRPCStatus
        .Code?]
    {
        var router = GRPCRouter()
        router.unary("/test.Service/Now") { [events, replies] message, _, reply in
            events.withLock { $0.append("served") }
            for late in replies.withLock({ $0 }) { late(message) }
            reply(message)
        }
        router.unary("/test.Service/Late") { [replies] _, _, reply in
            replies.withLock { $0.append(reply) }
        }
        router.stream("/test.Service/Watch") { [events] _, stream in
            stream.send([1])
            return Listener(events)
        }
        let found = Locked<[GRPCStatus.Code?]>([])
        try await withServer(router) { server, group in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: server.port, group: group)
            defer { client.close() }
            for (method, timeout) in calls {
                let request = HTTPClientRequest(
                    method: "POST", target: "/test.Service/" + method,
                    headers: ["content-type": "application/grpc", "grpc-timeout": timeout])
                let response = try await client.request(request, body: [0, 0, 0, 0, 1, 7])
                found.withLock { $0.append(GRPCStatus(trailers: response.trailers)?.code) }
            }
        }
        return found.withLock { $0 }
    }

    @Test func `A call ends at its deadline, and its late answer harms no other`() async throws {
        #expect(try await codes([("Late", "200m"), ("Now", "5M")]) == [.deadlineExceeded, .ok])
    }

    @Test func `A stream ends at its deadline, and its method is told once`() async throws {
        #expect(try await codes([("Watch", "50000u")]) == [.deadlineExceeded])
        #expect(events.withLock { $0 } == ["cancelled"])
    }

    @Test func `A request whose time has passed is not carried out`() async throws {
        #expect(try await codes([("Now", "0n")]) == [.deadlineExceeded])
        #expect(events.withLock { $0.isEmpty })
    }

    @Test func `The longest timeouts are served`() async throws {
        let calls = ["99999999H", "99999999M", "99999999S"].map { ("Now", $0) }
        #expect(try await codes(calls) == [.ok, .ok, .ok])
    }

    @Test(arguments: ["S", "5", "5s", "-5S", "+5S", "1.5S", "123456789S"])
    func `A malformed timeout is refused`(timeout: String) async throws {
        #expect(try await codes([("Now", timeout)]) == [.internalError])
        #expect(events.withLock { $0.isEmpty })
    }
}
