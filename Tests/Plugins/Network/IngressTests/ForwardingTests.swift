import Basics
import HTTP
import Ingress
import IngressRoutes
import NIOCore
import Testing

/// What the proxy believes of load balancers, and passes on of upgrades.
struct ForwardingTests {
    private static let signature = Bytes("\r\n\r\n\0\r\nQUIT\n".utf8)
    private static let ports: Bytes = [0xc0, 0, 1, 187]

    private func sent(_ fields: String, from origin: Origin = Routes.origin) throws -> String {
        let text = ByteBuffer(string: "POST / HTTP/1.1\r\nHost: h\r\n\(fields)\r\n")
        return String(buffer: try RequestHead(text, from: origin).text)
    }

    @Test(
        arguments: [
            ("SPDY/3.1", "SPDY/3.1"), ("WebSocket", "WebSocket"), ("H2C,a/1 , b", "a/1, b"),
            ("h2c", nil), ("HTTP/2.0, TLS/1.2", nil), ("", nil),
        ] as [(String, String?)])
    func `Any upgrade is offered but one to HTTP`(asked: String, offered: String?) throws {
        let text = try sent("Connection: upgrade\r\nUpgrade: \(asked)\r\nContent-Length: 2\r\n")
        let lines = text.split(separator: "\r\n").filter { $0.hasPrefix("Upgrade: ") }
        #expect(lines.map { String($0.dropFirst(9)) } == [offered].compactMap { $0 })
    }

    @Test(
        arguments: [
            ("198.51.100.9, 203.0.113.7, 10.0.0.2", "203.0.113.7, 10.0.0.2, 10.0.0.1"),
            ("203.0.113.7:4000", "203.0.113.7, 10.0.0.1"), ("[fd00::7]:1", "fd00::7, 10.0.0.1"),
            ("::ffff:203.0.113.7", "203.0.113.7, 10.0.0.1"), ("203.0.113.7, junk", "10.0.0.1"),
        ])
    func `The client is the last address that is no trusted proxy`(given: String, chain: String)
        throws
    {
        let trusted = [try #require(IPNetwork("10.0.0.0/8"))]
        func origin(_ peer: String) -> Origin {
            Origin(Origin.Client(peer, trusting: trusted), local: "::1", port: 80, isTLS: false)
        }
        #expect(origin("10.0.0.1").isTrustedProxy && !origin("192.0.2.1").isTrustedProxy)
        let client = origin("10.0.0.1").forwarding([
            "x-forwarded-for": given, "x-forwarded-proto": "HTTPS",
        ])
        let first = String(chain.prefix { $0 != "," })
        #expect(client.address == IPAddress(first) && client.isSecure)
        let fields =
            "X-Forwarded-For: \(chain)\r\nX-Real-IP: \(first)\r\n"
            + "X-Forwarded-Port: 443\r\nX-Forwarded-Proto: https\r\n"
        #expect(try sent("", from: client).contains(fields))
    }

    @Test func `A PROXY header is read however it arrives, and nothing after it`() throws {
        let four: Bytes = [203, 0, 113, 7, 10, 0, 0, 1]
        let six = try #require(IPAddress("fd00::7")).bytes
        let samples: [(parts: [Bytes], source: String?)] = [
            ([Bytes("PROXY TCP4 203.0.113.7 10.0.0.1 49152 443\r\n".utf8)], "203.0.113.7"),
            ([Bytes("PROXY TCP6 fd00::7 ::1 49152 443\r\n".utf8)], "fd00::7"),
            ([Bytes("PROXY UNKNOWN\r\n".utf8)], nil),
            ([Self.signature, [0x21, 0x11, 0, 15], four, Self.ports, [4, 0, 0]], "203.0.113.7"),
            ([Self.signature, [0x21, 0x21, 0, 36], six, six, Self.ports], "fd00::7"),
            ([Self.signature, [0x20, 0x11, 0, 12], four, Self.ports], nil),
        ]
        for (parts, source) in samples {
            let bytes = Bytes(parts.joined())
            for count in bytes.indices {
                var start = ByteBuffer(bytes: bytes.prefix(count))
                let header = try ProxyHeader.take(from: &start)
                #expect(header == nil && start.readableBytes == count)
            }
            var input = ByteBuffer(bytes: bytes + Bytes("GET".utf8))
            let header = try ProxyHeader.take(from: &input)
            #expect(header?.source?.description == source && String(buffer: input) == "GET")
            #expect(header?.destinationPort == (source == nil ? nil : 443))
        }
    }

    @Test func `A malformed PROXY header is refused`() {
        let texts = [
            "GET / HTTP/1.1\r\n", "PROXY \n", "PROXY TCP4 fd00::7 ::1 1 2\r\n",
            "PROXY TCP4 192.0.2.1 192.0.2.2 1 65536\r\n", "PROXY TCP4 192.0.2.1\r\n",
            "PROXY " + String(repeating: "x", count: 101),
        ]
        let binary: [Bytes] = [[0x31, 0x11, 0, 0], [0x21, 0x11, 0, 2, 1, 2]]
        for bytes in texts.map({ Bytes($0.utf8) }) + binary.map({ Self.signature + $0 }) {
            #expect(throws: ProxyHeader.Malformed.self) {
                var input = ByteBuffer(bytes: bytes)
                _ = try ProxyHeader.take(from: &input)
            }
        }
    }
}
