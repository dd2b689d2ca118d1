import Basics
import Ingress
import IngressRoutes
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

struct MessageTests {
    private struct Request: Equatable {
        var head: ByteBuffer
        var body = ByteBuffer()
        var isChunked: Bool
    }

    private let origin = Origin(client: "192.0.2.1", local: "::1", port: 80, isTLS: false)

    /// The complete requests, and the status of the refusal that ends them.
    private func read(_ bytes: Bytes, piece: Int = .max) -> (requests: [Request], status: Int?) {
        var (reader, rest) = (MessageReader(), bytes[...])
        var requests: [Request] = []
        var current: Request?
        do {
            while true {
                if current == nil, let text = try reader.nextHead() {
                    let head = try RequestHead(text, from: origin)
                    reader.beginBody(head.framing)
                    current = Request(head: head.text, isChunked: head.framing == .chunked)
                } else if let request = current, let part = try reader.nextBodyPart() {
                    if case .data(let data) = part {
                        current?.body.writeImmutableBuffer(data)
                    } else {
                        requests.append(request)
                        current = nil
                    }
                } else if rest.isEmpty {
                    return (requests, nil)
                } else {
                    reader.append(ByteBuffer(bytes: rest.prefix(piece)))
                    rest = rest.dropFirst(piece)
                }
            }
        } catch {
            return (requests, (error as? Refusal)?.status)
        }
    }

    @Test(arguments: [
        ("localhost:8080", "kubectl/v1.33.1", 406), ("localhost:8080", "curl/8", 404),
        ("shop.test", "kubectl/v1.33.1", 404),
    ])
    func `Only a kubectl without a context gets advice`(host: String, agent: String, status: Int)
        throws
    {
        let text = "GET /api HTTP/1.1\r\nHost: \(host)\r\nUser-Agent: \(agent)\r\n\r\n"
        let refusal = Refusal.unrouted(
            try RequestHead(ByteBuffer(string: text), from: origin), from: origin)
        #expect(refusal.status == status)
        #expect(refusal.message.contains("martlet kubeconfig NAME --merge") == (status == 406))
    }

    @Test func `Hop-by-hop and forged forwarding fields are replaced`() throws {
        let lines = [
            "POST http://A.test.:8?q HTTP/1.1", "Host: ignored", "X-Hop: 1", "X-Kept: é\nX-LF: 1",
            "Connection: x-hop, upgrade, content-length, x-real-ip", "Upgrade: h2c",
            "x-forwarded-for: 1", "X_Real_IP: 1", "Forwarded: for=1", "Content-Length: 007", "\r\n",
        ]
        let head = try RequestHead(
            ByteBuffer(string: lines.joined(separator: "\r\n")), from: origin)
        let expected = [
            "POST /?q HTTP/1.1", "X-Kept: é", "X-LF: 1", "Host: A.test.:8",
            "X-Forwarded-Host: A.test.:8", "X-Forwarded-For: 192.0.2.1", "X-Real-IP: 192.0.2.1",
            "X-Forwarded-Port: 80", "X-Forwarded-Proto: http", "Content-Length: 7", "\r\n",
        ]
        #expect(String(buffer: head.text) == expected.joined(separator: "\r\n"))
        #expect(head.host == "a.test" && head.path == Bytes("/".utf8))
    }

    @Test(arguments: [
        "Content-Length: 1\r\nContent-Length: 1", "Content-Length: +1", "Content-Length: 1,1",
        "Content-Length: 99999999999999999999", "Content-Length : 1", "Host: b", "A: b\r\n c: d",
        "A: b\rc", "A: \u{7f}", ": b", "A", "Transfer-Encoding: chunked\r\nContent-Length: 1",
        "Transfer-Encoding: chunked\r\n\r\n-1", "Transfer-Encoding: chunked\r\n\r\n1\r\nab",
        "Transfer-Encoding: chunked\r\n\r\n1;a\nb",
        "Transfer-Encoding: chunked\r\n\r\nffffffffffffffff",
    ])
    func `Malformed fields and chunks are refused`(rest: String) {
        let result = read(Bytes("POST / HTTP/1.1\r\nHost: a\r\n\(rest)\r\n\r\n".utf8))
        #expect(result.requests.isEmpty && result.status == 400)
    }

    @Test(
        arguments: [
            ("GET / HTTP/1.1", 400), ("GET / HTTP/1.0", nil), ("GET /", 400),
            ("GET  / HTTP/1.0", 400), ("GET x HTTP/1.0", 400), ("CONNECT a:1 HTTP/1.0", 405),
            ("GET / HTTP/1.1\nHost: a/b", 400), ("GET / HTTP/1.1\nHost: []", 400),
            ("GET / HTTP/1.1\nHost: a:1@b", 400), ("GET / HTTP/1.1\nTransfer-Encoding: x", 501),
        ] as [(String, Int?)])
    func `Request lines and hosts are checked`(head: String, status: Int?) {
        #expect(read(Bytes("\(head)\r\n\r\n".utf8)).status == status)
    }

    @Test func `A head has at most 64 KiB`() {
        for (size, status) in [(65_536, nil), (65_537, 431)] {
            let value = String(repeating: "a", count: size - 19)
            #expect(read(Bytes("GET / HTTP/1.0\nA:\(value)\n\n".utf8), piece: 999).status == status)
        }
    }

    @Test func `Field names are exactly the tokens`() {
        let symbols = Bytes("!#$%&'*+-.^_`|~".utf8)
        for byte in UInt8.min...UInt8.max where byte != UInt8(ascii: ":") {
            let isWord = [48...57, 65...90, 97...122].contains { $0.contains(Int(byte)) }
            let text = Bytes("GET / HTTP/1.0\na".utf8) + [byte] + Bytes("b: c\n\n".utf8)
            #expect((read(text).status == nil) == (isWord || symbols.contains(byte)))
        }
    }

    /// Why a field is refused, by the plain reading of RFC 9110, one byte at a time.
    private func plainFault(of line: Bytes) -> String? {
        guard let colon = line.firstIndex(of: 0x3a) else { return "header without a colon" }
        let isToken: Bool = line[..<colon].allSatisfy { byte in
            (0x21...0x7e).contains(byte) && !"\"(),/:;<=>?@[\\]{}".utf8.contains(byte)
        }
        let hasControl: Bool = line.contains { $0 == 0x7f || $0 < 0x20 && $0 != 0x09 }
        return colon > 0 && isToken && !hasControl ? nil : "invalid header"
    }

    @Test(arguments: UInt64(0)..<3)
    func `Fields are checked and copied as if byte by byte`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let edges: Bytes = [0, 9, 0x0d, 0x1f, 0x20, 0x21, 0x3a, 0x7e, 0x7f, 0x80, 0x9f, 0xa0, 0xff]
        var refused: Int = 0
        for _ in 0..<1000 {
            let length: Int = random.below(1 << random.below(56))
            var head = Bytes("HTTP/1.1 200 OK\r\nContent-Length:\t0\(length) \n".utf8)
            var expected = Bytes("HTTP/1.1 200 OK\r\n".utf8)
            var fault: String?
            for _ in 0...random.below(3) {
                var line = Bytes(repeating: 0x61, count: 1 + random.below(12))
                line += [0x3a] + Bytes(repeating: 0x62, count: random.below(30))
                for _ in 0..<random.below(3) {
                    line[random.below(line.count)] = edges[random.below(edges.count)]
                }
                head += line + (line.last != 0x0d && random.chance(1, in: 3) ? [10] : [13, 10])
                expected += line + [13, 10]
                fault = fault ?? plainFault(of: line)
            }
            expected += "Content-Length: \(length)\r\nServer: martlet\r\n".utf8
            do {
                let parsed = try ResponseHead(ByteBuffer(bytes: head + [10]), answersHead: false)
                #expect(fault == nil && Bytes(buffer: parsed.text) == expected)
            } catch let refusal as Refusal {
                #expect(refusal.message == fault)
                refused += 1
            }
        }
        #expect((200...800).contains(refused))
    }

    @Test(arguments: [1, 100, 20_000])
    func `The heads that grow the most are rewritten whole`(count: Int) throws {
        func repeated(_ text: String) -> String { String(repeating: text, count: count) }
        func rewritten(_ bytes: Bytes) throws -> String {
            String(buffer: try RequestHead(ByteBuffer(bytes: bytes), from: origin).text)
        }
        let host: String = repeated("a")
        #expect(
            try rewritten(Bytes("A http://\(host) HTTP/1.0".utf8))
                .contains("\r\nHost: \(host)\r\nX-Forwarded-Host: \(host)\r\n"))
        #expect(
            try rewritten(Bytes("A / HTTP/1.0\n\(repeated("a:\n"))".utf8))
                .hasPrefix("A / HTTP/1.1\r\n\(repeated("a:\r\n"))Host: [::1]:80\r\n"))
        let upgrade = Bytes("A / HTTP/1.0\nConnection:upgrade\nUpgrade:".utf8)
        #expect(
            try rewritten(upgrade + Bytes(repeating: 0xff, count: count))
                .hasSuffix("\r\nUpgrade: \(repeated("\u{fffd}"))\r\n\r\n"))
    }

    /// The bodies that llhttp finds; nil if it refuses the input.
    private func referenceBodies(_ input: ByteBuffer) -> [ByteBuffer]? {
        let channel = EmbeddedChannel(handler: ByteToMessageHandler(HTTPRequestDecoder()))
        defer { _ = try? channel.finish() }
        guard (try? channel.writeInbound(input)) != nil else { return nil }
        var bodies = [ByteBuffer()]
        while let part = try? channel.readInbound(as: HTTPServerRequestPart.self) {
            if case .body(let data) = part { bodies[bodies.count - 1].writeImmutableBuffer(data) }
            if case .end = part { bodies.append(ByteBuffer()) }
        }
        return bodies.dropLast()
    }

    @Test func `Damaged requests are framed as llhttp frames them, however they arrive`() {
        let sample = [
            "POST /a HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\nA: b\r\n\r\n0123456789",
            "PUT /b?c HTTP/1.1\r\nTransfer-Encoding: chunked\r\nHost: [::1]:1\r\n\r\n",
            "a;x=y\r\n0123456789\r\n1\r\nz\r\n0\r\nT: v\r\n\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\n",
        ]
        let alphabet = Bytes("\r\n \t:;,01a%/\0".utf8)
        var random = SeededRandom(seed: 7)
        var compared = 0
        for _ in 0..<1000 {
            var bytes = Bytes(sample.joined().utf8)
            for _ in 0...random.below(2) {
                let position = random.below(bytes.count)
                if random.chance(1, in: 2) { bytes.remove(at: position) }
                if random.chance(2, in: 3) {
                    bytes.insert(alphabet[random.below(alphabet.count)], at: position)
                }
            }
            let whole = read(bytes)
            #expect(read(bytes, piece: 1 + random.below(20)) == whole)
            if whole.status == nil, let bodies = referenceBodies(ByteBuffer(bytes: bytes)) {
                #expect(whole.requests.map(\.body) == bodies)
                compared += 1
            }
            // A backend must find the same one request in what the proxy sends.
            for request in whole.requests {
                var sent = request.head
                let body = request.isChunked ? ByteBuffer() : request.body
                sent.writeImmutableBuffer(body)
                if request.isChunked { sent.writeString("0\r\n\r\n") }
                if let bodies = referenceBodies(sent) { #expect(bodies == [body]) }
            }
        }
        #expect(compared > 100)
    }
}
