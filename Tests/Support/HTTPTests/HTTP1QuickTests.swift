import Basics
import HTTP
import Testing

/// The quick decoder and its framer against NIO's codec.
@Suite(.timeLimit(.minutes(10)))
struct HTTP1QuickTests {
    /// Shows all that it got, whole or in parts as the query asks.
    private let mirror = handler { request, writer in
        let head = request.head
        let seen =
            "\(head.method) \(head.path) \(head.query) \(head.authority) \(head.headers.fields)"
        let body = Bytes(seen.utf8) + request.body
        switch head.query {
        case "parts":
            writer.start(status: 200, headers: ["x-a": "b"])
            for part in [body, [], Bytes(repeating: 0x61, count: 20_000)] {
                try? await writer.write(part)
            }
        case "empty": writer.respond(status: 204)
        default: writer.respond(status: 404, headers: ["content-type": "text/plain"], body: body)
        }
    }

    private static let common = [
        "Host: x", "accept: a, b", "X-Token: " + String(repeating: "t", count: 900), "x-token: u:v",
        "Connection: keep-alive", "a_b: ~",
    ]
    private static let rare = ["x-empty:", "x-tight:a", "x-wide:  a ", "x-tab: a\tb", "x-utf: é"]

    private func request(_ random: inout SeededRandom) -> String {
        func pick(_ all: [String]) -> String { all[random.below(all.count)] }
        let method = pick(["GET", "GET", "POST", "PUT", "PATCH", "DELETE"])
        let target = pick(["/", "/a/b%20c", "/a?", "/a?b=c?d", "/a?parts", "/a?empty"])
        var lines = Self.common.filter { _ in random.chance(4, in: 5) }
        if random.chance(1, in: 25) { lines.append(pick(Self.rare)) }
        var body = ""
        if method != "GET" {
            body = String(repeating: "b", count: [0, 3, 40, 30_000][random.below(4)])
            if random.chance(1, in: 25), !body.isEmpty {
                lines.append("transfer-encoding: chunked")
                body = "\(String(body.count, radix: 16))\r\n\(body)\r\n0\r\n\r\n"
            } else {
                lines.insert("Content-Length: \(body.count)", at: random.below(lines.count + 1))
            }
        }
        return (["\(method) \(target) HTTP/1.1"] + lines + ["", body]).joined(separator: "\r\n")
    }

    private func answers(_ conversations: [String], isQuick: Bool) async throws -> [String] {
        var limits = HTTPLimits()
        limits.usesQuickDecoder = isQuick
        return try await withServer(limits: limits, mirror) { server, _ in
            var all: [String] = []
            for requests in conversations {
                all.append(text(try await exchangeRaw(Bytes(requests.utf8), port: server.port)))
            }
            return all
        }
    }

    @Test func `Pipelined requests get the same bytes either way`() async throws {
        var random = SeededRandom(seed: 48)
        let conversations = (0..<30).map { _ in
            (0..<8).map { _ in request(&random) }.joined()
                + "GET /last HTTP/1.1\r\nconnection: close\r\n\r\n"
        }
        let quick = try await answers(conversations, isQuick: true)
        let plain = try await answers(conversations, isQuick: false)
        for (one, other) in zip(quick, plain) {
            #expect(one.contains("GET /last"))
            let isSame = one == other
            try #require(isSame, "\(one.prefix(2000))\n\(other.prefix(2000))")
        }
    }

    @Test func `An ambiguous length is refused either way`() async throws {
        let conversations = [
            "content-length: 1\r\ncontent-length: 2", "content-length: +1", "content-length : 1",
            "content-length: 99999999999999999999999", "a: b\rcontent-length: 1",
        ].map { "POST /a HTTP/1.1\r\nhost: x\r\n\($0)\r\n\r\nxy" }
        for isQuick in [true, false] {
            for answer in try await answers(conversations, isQuick: isQuick) {
                #expect(answer.hasPrefix("HTTP/1.1 400"))
            }
        }
    }

    @Test func `A header is sent unless it has a control character`() async throws {
        var random = SeededRandom(seed: 73)
        let values = (0..<160).map { code in
            String(repeating: "a", count: 1 + random.below(20)) + "\(Unicode.Scalar(UInt8(code)))"
                + String(repeating: "~", count: random.below(10))
        }
        let chosen = handler { request, writer in
            writer.respond(status: 200, headers: ["a": values[Int(request.head.query) ?? 0]])
        }
        try await withServer(chosen) { server, _ in
            for (code, value) in values.enumerated() {
                let requests =
                    "GET /?\(code) HTTP/1.1\r\n\r\nGET /?97 HTTP/1.1\r\nconnection: close\r\n\r\n"
                let answer = try await exchangeRaw(Bytes(requests.utf8), port: server.port)
                let isControl = code < 32 && code != 9 || code == 127
                #expect(isControl ? answer.isEmpty : text(answer).contains("a: \(value)\r\n"))
            }
        }
    }

    @Test func `A header with a line break is not sent`() async throws {
        let splitting = handler { _, writer in
            writer.respond(status: 200, headers: ["a": "b\r\nset-cookie: c"], body: [0x61])
        }
        let answer = try await withServer(splitting) { server, _ in
            try await exchangeRaw(Bytes("GET / HTTP/1.1\r\n\r\n".utf8), port: server.port)
        }
        #expect(answer.isEmpty)
    }
}
