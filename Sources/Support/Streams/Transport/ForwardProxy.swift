import Basics
import Documents
import HTTP
package import NIOCore

/// An HTTP or SOCKS5 proxy that opens TCP connections for a client.
package struct ForwardProxy: Sendable {
    private static let headBytesMax: Int = 64 << 10

    private let url: ServerURL

    /// Nil unless the scheme is `http`, `socks5` or `socks5h`.
    package init?(_ url: ServerURL) {
        guard ["http", "socks5", "socks5h"].contains(url.scheme) else { return nil }
        self.url = url
    }

    /// Whether a server is reached directly: it is on loopback, or `list`, a value of `NO_PROXY`,
    /// names it by `*`, a range, an address or a domain. The last two may have a port.
    package static func isExempt(_ server: ServerURL, by list: String) -> Bool {
        let host: String = server.host.lowercased()
        let address: IPAddress? = IPAddress(host)
        if host == "localhost" || address?.isLoopback == true { return true }
        return list.lowercased().split(separator: ",").contains { item in
            var entry: String = String(item).filter { !$0.isWhitespace }
            if entry == "*" { return true }
            if entry.contains("/") {
                return address.flatMap { IPNetwork(entry)?.contains($0) } ?? false
            }
            if IPAddress(entry) == nil, entry.hasSuffix(":\(server.port)") {
                entry.removeLast(":\(server.port)".count)
            }
            if let address { return IPAddress(entry.filter { !"[]".contains($0) }) == address }
            if entry.hasPrefix("*.") { entry.removeFirst() }
            return host == entry || host.hasSuffix(entry.hasPrefix(".") ? entry : "." + entry)
        }
    }

    /// Returns a stream to the server, whose name the proxy resolves.
    package func connect(to server: ServerURL, group: any EventLoopGroup) async throws -> ByteStream
    {
        var opened: ByteStream?
        do {
            let stream: ByteStream = try await .connect(
                host: url.host, port: url.port, rule: .unrestricted, group: group)
            opened = stream
            if url.scheme == "http" {
                try await requestTunnel(to: server, on: stream)
            } else {
                try await negotiateSOCKS(to: server, on: stream)
            }
            return stream
        } catch {
            opened?.close()
            throw HTTPError(.connect, "proxy \(url.authority): \(error)")
        }
    }

    private func requestTunnel(to server: ServerURL, on stream: ByteStream) async throws {
        let target: String = Backend.address(host: server.host, port: server.port).authority
        var request: String = "CONNECT \(target) HTTP/1.1\r\nHost: \(target)\r\n"
        if let user: String = url.user {
            let login: String = Base64.encode("\(user):\(url.password)".utf8)
            request += "Proxy-Authorization: Basic \(login)\r\n"
        }
        try await stream.write(ByteBuffer(string: request + "\r\n"))
        var head: Bytes = []
        while !head.suffix(4).elementsEqual("\r\n\r\n".utf8), head.count < Self.headBytesMax {
            head.append(try await stream.read(integer: UInt8.self))
        }
        let words: [ArraySlice<UInt8>] = head.split(maxSplits: 2) { $0 <= 0x20 }
        let status: Int? = words.count > 1 ? Int(String(decoding: words[1], as: UTF8.self)) : nil
        guard status == 200, head.count < Self.headBytesMax else {
            throw HTTPError(.connect, status.map { "status \($0)" } ?? "the response is not HTTP")
        }
    }

    /// RFC 1928, with the login of RFC 1929.
    private func negotiateSOCKS(to server: ServerURL, on stream: ByteStream) async throws {
        func counted(_ text: String) throws -> Bytes {
            guard let count = UInt8(exactly: text.utf8.count) else {
                throw HTTPError(.connect, "a name or password is longer than 255 bytes")
            }
            return [count] + Bytes(text.utf8)
        }
        func ask(_ request: Bytes) async throws -> UInt8 {
            try await stream.write(ByteBuffer(bytes: request))
            return UInt8(truncatingIfNeeded: try await stream.read(integer: UInt16.self))
        }
        let method: UInt8 = try await ask(url.user == nil ? [5, 1, 0] : [5, 2, 0, 2])
        var isAdmitted: Bool = method == 0
        if method == 2, let user: String = url.user {
            isAdmitted = try await ask([1] + counted(user) + counted(url.password)) == 0
        }
        guard isAdmitted else { throw HTTPError(.connect, "the login was refused") }
        var request: Bytes = [5, 1, 0]
        if let address = IPAddress(server.host) {
            request += [address.isIPv6 ? 4 : 1] + address.bytes
        } else {
            request += try [3] + counted(server.host)
        }
        request += [UInt8(server.port >> 8), UInt8(server.port & 255)]
        let reply: UInt8 = try await ask(request)
        guard reply == 0 else { throw HTTPError(.connect, "SOCKS reply \(reply)") }
        // The reply ends with the proxy's own address and port.
        let kind: UInt16 = try await stream.read(integer: UInt16.self)
        var size: Int = kind == 4 ? 16 : 4
        if kind == 3 { size = Int(try await stream.read(integer: UInt8.self)) }
        _ = try await stream.read(exactly: size + 2)
    }
}
