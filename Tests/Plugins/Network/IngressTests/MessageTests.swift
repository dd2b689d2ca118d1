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
