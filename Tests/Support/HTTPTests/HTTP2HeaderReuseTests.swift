import Basics
import HTTP
import Testing

@Suite(.timeLimit(.minutes(10)))
struct HTTP2HeaderReuseTests {
    @Test(arguments: [3_900, 4_096, 5_000, 12_000])
    func `A request after one with large headers keeps its own method and path`(
        size: Int
    ) async throws {
        try await withServer(describing) { server, group in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: server.port, group: group)
            let read = HTTPClientRequest(method: "GET", target: "/keep")
            var large = HTTPClientRequest(method: "DELETE", target: "/other")
            large.headers = ["baggage": String(repeating: "a", count: size)]
            #expect(text(try await client.request(read).body).hasPrefix("GET /keep"))
            #expect(text(try await client.request(large).body).hasPrefix("DELETE /other"))
            #expect(text(try await client.request(read).body).hasPrefix("GET /keep"))
            client.close()
        }
    }

    /// Reflects the request in the status, headers, body and trailers of the response.
    private let mirror = handler { request, writer in
        let head = request.head
        writer.start(status: head.method == "GET" ? 200 : 202, headers: head.headers)
        try? await writer.write(Bytes("\(head.method) \(head.authority) \(head.path)".utf8))
        writer.finish(trailers: ["x-user": head.headers.first("authorization") ?? ""])
    }

    private func outcome(
        _ request: HTTPClientRequest, _ client: HTTPClientConnection
    ) async -> Bytes {
        do {
            let response = try await client.request(request)
            let fields = response.headers.fields + response.trailers.fields
            let lines = fields.map { "\($0.name)=\($0.value)" }.joined(separator: "\n")
            return Bytes("\(response.status) \(lines)".utf8) + response.body
        } catch {
            return Bytes("\(error.code)".utf8)
        }
    }

    /// Changes one thing, so that successive header blocks are nearly equal.
    private func mutate(_ request: inout HTTPClientRequest, _ random: inout SeededRandom) {
        switch random.below(6) {
        case 0: request.method = ["GET", "PUT"][random.below(2)]
        case 1: request.target = ["/a", "/b", "/ab", "malformed"][random.below(4)]
        case 2: request.headers["authorization"] = ["\u{e9}", "e\u{301}", nil][random.below(3)]
        case 3: request.headers = random.chance(1, in: 2) ? ["x-a": "bc"] : ["x-ab": "c"]
        case 4:
            // The limits: free of charge, kept for reuse, accepted at all.
            let (limit, overhead) = [(1024, 32), (4096, 0), (6000, 32)][random.below(3)]
            request.headers["x-pad"] = ""
            var size = ":methodGET:schemehttp:authorityh:path".count + request.target.count
            size += 4 * overhead
            for field in request.headers {
                size += field.name.utf8.count + field.value.utf8.count + overhead
            }
            let count = limit - size + random.below(3) - 1
            request.headers["x-pad"] = String(repeating: "p", count: count)
        default: break
        }
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func `A used connection answers exactly as a new one`(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        var limits = HTTPLimits()
        limits.headerBytesMax = 6000
        try await withServer(limits: limits, mirror) { server, group in
            let used = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: server.port, group: group)
            var history = [HTTPClientRequest(target: "/a", authority: "h")]
            for step in 0..<150 {
                var request = history[max(0, history.count - 1 - random.below(2))]
                mutate(&request, &random)
                history.append(request)
                let new = try await HTTPClientConnection.connect(
                    host: "127.0.0.1", port: server.port, group: group)
                let expected = await outcome(request, new)
                let isEqual = await outcome(request, used) == expected
                #expect(isEqual, "step \(step)")
                new.close()
            }
            used.close()
        }
    }
}
