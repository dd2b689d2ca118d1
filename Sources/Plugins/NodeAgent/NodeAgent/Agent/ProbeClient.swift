import HTTP
package import NIOCore
import Streams

/// The shared HTTP client, made as tolerant of small servers as a kubelet is. A CGI program or a
/// script behind `nc` may end its lines with a bare LF, and may answer before it is asked.
package struct ProbeClient: Sendable {
    private let group: any EventLoopGroup
    private let secure: BackendClient

    package init(group: any EventLoopGroup) {
        (self.group, secure) = (group, BackendClient(group: group))
    }

    /// Returns at the head of the response. The caller closes its body.
    func open(_ request: HTTPClientRequest, host: String, port: Int, isTLS: Bool, rule: DialRule)
        async throws -> BackendResponse
    {
        if isTLS {
            // As upstream, HTTPS takes any certificate: the pod is known by its address.
            var tls: BackendTLS = .unverified
            tls.allowsOldVersions = true
            return try await secure.open(
                request, to: .address(host: host, port: port), tls: tls, rule: rule, closes: true)
        }
        let plain = BackendClient(
            group: self.group, dial: { _ in try await self.connect(host, port, rule) })
        return try await plain.open(
            request, to: .pod(namespace: "", name: host, port: port), tls: nil, closes: true)
    }

    private func connect(_ host: String, _ port: Int, _ rule: DialRule) async throws -> ByteStream {
        let server = try await ByteStream.connect(host: host, port: port, rule: rule, group: group)
        do {
            let (near, far) = try await ByteStream.pair(group: group)
            Task { await Self.relay(far, server) }
            return near
        } catch {
            server.close()
            throw error
        }
    }

    /// Runs until either side has closed.
    private static func relay(_ client: ByteStream, _ server: ByteStream) async {
        defer {
            client.close()
            server.close()
        }
        guard let request: ByteBuffer = try? await client.read() else { return }
        await withDiscardingTaskGroup { tasks in
            tasks.addTask {
                // A server that has closed already may still have answered.
                try? await server.write(request)
                while let rest = try? await client.read() { try? await server.write(rest) }
                server.close()
            }
            var head = PlainHead()
            while let part = try? await server.read() {
                let repaired: ByteBuffer = head.repaired(part)
                guard repaired.readableBytes > 0 else { continue }
                do { try await client.write(repaired) } catch { break }
            }
            client.close()
        }
    }
}

/// Rewrites the head of a response to what a probe needs of it, so that the strict parser takes it:
/// the status line, `Location`, and one header that says where the body ends.
private struct PlainHead {
    private static let cr: UInt8 = 0x0d
    private static let lf: UInt8 = 0x0a
    /// The rest of a longer line is dropped.
    private static let lineBytesMax: Int = 16 << 10
    private static let keptNames: [String] = ["location", "content-length", "transfer-encoding"]

    private var line: [UInt8] = []
    private var statusLine: String?
    private var fields: [String: String] = [:]
    private var isInBody: Bool = false

    mutating func repaired(_ part: ByteBuffer) -> ByteBuffer {
        var (rest, result): (ByteBuffer, ByteBuffer) = (part, ByteBuffer())
        while !isInBody, let byte: UInt8 = rest.readInteger() {
            if byte == Self.lf {
                result.writeString(take(String(decoding: line, as: UTF8.self)))
                line = []
            } else if byte != Self.cr, line.count < Self.lineBytesMax {
                line.append(byte)
            }
        }
        result.writeBuffer(&rest)
        return result
    }

    /// Returns what is to be passed on after this line.
    private mutating func take(_ text: String) -> String {
        guard let status: String = statusLine else {
            statusLine = text
            return text + "\r\n"
        }
        guard text.isEmpty else {
            let name: String = text.prefix { $0 != ":" }.lowercased()
            if Self.keptNames.contains(name), fields[name] == nil { fields[name] = text }
            return ""
        }
        if fields["transfer-encoding"] != nil { fields["content-length"] = nil }
        let head: String = Self.keptNames.compactMap { fields[$0] }.map { $0 + "\r\n" }.joined()
        // Another head follows an informational one.
        isInBody = status.split(separator: " ").dropFirst().first?.first != "1"
        (statusLine, fields) = (nil, [:])
        return head + "\r\n"
    }
}
