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
            var lineEnds = LineEnds()
            while let part = try? await server.read() {
                do { try await client.write(lineEnds.repaired(part)) } catch { break }
            }
            client.close()
        }
    }
}

/// Puts a CR before each bare LF in the head of a response.
private struct LineEnds {
    private static let cr: UInt8 = 0x0d
    private static let lf: UInt8 = 0x0a

    private var previous: UInt8 = 0
    private var isLineEmpty: Bool = false
    private var isInBody: Bool = false

    mutating func repaired(_ part: ByteBuffer) -> ByteBuffer {
        var (rest, result): (ByteBuffer, ByteBuffer) = (part, ByteBuffer())
        while !isInBody, let byte: UInt8 = rest.readInteger() {
            if byte == Self.lf {
                if previous != Self.cr { result.writeInteger(Self.cr) }
                (isInBody, isLineEmpty) = (isLineEmpty, true)
            } else if byte != Self.cr {
                isLineEmpty = false
            }
            result.writeInteger(byte)
            previous = byte
        }
        result.writeBuffer(&rest)
        return result
    }
}
