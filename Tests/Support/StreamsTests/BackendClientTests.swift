import Basics
import HTTP
import PKI
import Streams
import Testing

/// A mutual-TLS backend behind a `StreamRouter`, which stands for the agent.
@Suite(.timeLimit(.minutes(5)))
struct BackendClientTests {
    @Test func callsAServiceThroughATunnel() async throws {
        let authority = try CertificateAuthority.create(commonName: "test", now: .now())
        let pair = try authority.issue(
            CertificateRequest(
                commonName: "both", serverNames: ["hook.ns.svc"], isServer: true, isClient: true),
            now: .now())
        let certificate = TLSCertificate(chainPEM: pair.certificatePEM, keyPEM: pair.keyPEM)
        let roots: String = authority.pair.certificatePEM
        let echo = AsyncHTTPHandler(bodyBytesMax: 4 << 20) { request, writer in
            if request.head.path == "/hang" { try? await Task.sleep(for: .seconds(600)) }
            writer.respond(status: 200, body: request.body)
        }
        let options = TLSServerOptions(
            certificate: certificate, clientAuthorityPEM: roots, clientCertificates: .required)
        let pod = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, tls: options, group: group, handler: echo)
        let service: Backend = .service(namespace: "ns", name: "hook", port: 443)
        let dialled: Locked<[ByteStream]> = Locked([])
        let router = StreamRouter(fallback: echo) { request in
            guard Backend(route: request.route) == service else {
                throw StreamRefusal(404, "absent")
            }
            let stream = try await ByteStream.connect(
                host: "127.0.0.1", port: pod.port, rule: .unrestricted, group: group)
            dialled.withLock { $0.append(stream) }
            await request.accept().splice(to: stream)
        }
        let agent = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, group: group, handler: router)
        let tunnel = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: agent.port, group: group)
        let client = BackendClient(group: group) {
            try await tunnel.openStream($0.streamTarget).stream
        }
        func call(
            _ backend: Backend, path: String = "/", name: String? = nil, body: Bytes = [1]
        ) async throws -> Bytes {
            let tls = BackendTLS(authorityPEM: roots, serverName: name, certificate: certificate)
            return try await client.request(
                HTTPClientRequest(method: "POST", target: path), body: body, to: backend, tls: tls,
                timeoutMilliseconds: path == "/hang" ? 50 : 200_000
            ).body
        }

        let large: Bytes = try await call(service, body: Bytes(repeating: 7, count: 1_500_000))
        #expect(large.count == 1_500_000)
        #expect(try await call(service) == [1])
        let pooled: [ByteStream] = dialled.withLock { $0 }
        #expect(pooled.count == 1)
        pooled.first?.close()
        #expect(try await call(service) == [1])

        var error = await #expect(throws: HTTPError.self) { try await call(service, path: "/hang") }
        #expect(error?.code == .timeout)
        error = await #expect(throws: HTTPError.self) { try await call(service, name: "other") }
        #expect(error?.code == .tls)
        error = await #expect(throws: HTTPError.self) {
            try await call(.pod(namespace: "ns", name: "gone", port: 1))
        }
        #expect(error?.message == "absent")
        tunnel.close()
        await agent.stop()
        await pod.stop()
    }
}
