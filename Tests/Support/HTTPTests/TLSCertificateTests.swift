import Basics
import HTTP
import Logging
import NIOCore
import PKI
import TestSupport
import Testing

/// Certificates that are replaced in their files while they are in use.
@Suite(.timeLimit(.minutes(10)))
struct TLSCertificateTests {
    private let folder = TemporaryDirectory()
    private let lines = Locked<[String]>([])

    /// Looks at its files when it is told to.
    private func certificate() throws -> TLSCertificate {
        let lines = lines
        return try TLSCertificate(
            chainPath: folder.path + "/crt", keyPath: folder.path + "/key", isWatched: false,
            log: Logger(lines: { line in lines.withLock { $0.append(line) } }))
    }

    /// Another file each time, as a rename makes it.
    private func put(_ name: String, _ text: String) throws {
        if TemporaryDirectory.entries(folder.path).contains(name) { try folder.delete(name) }
        try folder.write(name, Bytes(text.utf8))
    }

    private func put(_ pair: CertificatePair) throws {
        try put("crt", pair.certificatePEM)
        try put("key", pair.keyPEM)
    }

    private func ask(_ client: HTTPClientConnection) async throws -> String {
        text(try await client.request(HTTPClientRequest(target: "/")).body)
    }

    @Test func `New connections show a server's new certificate, old ones live on`() async throws {
        let before = try TestPKI()
        let after = try TestPKI()
        try put(before.server)
        let options = TLSServerOptions(certificate: try certificate())
        try await withServer(tls: options, describing) { server, group in
            func connect(trusting pki: TestPKI) async throws(HTTPError) -> HTTPClientConnection {
                try await HTTPClientConnection.connect(
                    host: "127.0.0.1", port: server.port,
                    tls: TLSClientOptions(authorityPEM: pki.authority.pair.certificatePEM),
                    group: group)
            }
            let old = try await connect(trusting: before)
            #expect(try await ask(old) == "GET /  h2 nobody 0")
            try put(after.server)
            options.certificate.look()
            let new = try await connect(trusting: after)
            #expect(try await ask(new) == "GET /  h2 nobody 0")
            await #expect(throws: HTTPError.self) { _ = try await connect(trusting: before) }
            #expect(try await ask(old) == "GET /  h2 nobody 0")
            old.close()
            new.close()
        }
        #expect(
            lines.withLock { $0 } == ["\(folder.path)/crt was replaced: new connections show it"])
    }

    @Test func `New connections show a client's new certificate`() async throws {
        let pki = try TestPKI()
        func issue(_ name: String) throws -> CertificatePair {
            try pki.authority.issue(
                CertificateRequest(commonName: name, isClient: true), now: .now())
        }
        try put(issue("one"))
        let certificate = try certificate()
        let options = TLSClientOptions(
            authorityPEM: pki.authority.pair.certificatePEM, certificate: certificate)
        try await withServer(tls: pki.serverOptions(.required), describing) { server, group in
            for name in ["one", "two"] {
                try put(issue(name))
                certificate.look()
                let client = try await HTTPClientConnection.connect(
                    host: "127.0.0.1", port: server.port, tls: options, group: group)
                #expect(try await ask(client) == "GET /  h2 \(name)/ 0")
                client.close()
            }
        }
    }

    @Test func `Files that do not do leave the old pair in use, and are told of once`() throws {
        let old = try TestPKI().server
        let new = try TestPKI().server
        try put(old)
        let certificate = try certificate()
        let (crt, key) = (folder.path + "/crt", folder.path + "/key")
        let unreadable = CertificatePair(certificatePEM: old.certificatePEM, keyPEM: "x")
        let cases: [(() throws -> Void, String)] = [
            ({ try put("crt", new.certificatePEM) }, "\(key) is not the key of \(crt)"),
            ({ try put("crt", "") }, "\(crt) is not a certificate in PEM"),
            ({ try put(unreadable) }, "\(key) is not a private key in PEM"),
            ({ try folder.delete("key") }, "cannot read \(key): No such file or directory"),
        ]
        for (spoil, reason) in cases {
            try spoil()
            for look in 1...4 {
                certificate.look()
                #expect(certificate.pair.keyPEM == old.keyPEM)
                // Between the first file and the second there is a moment.
                #expect(lines.withLock { $0.count } == (look == 1 ? 0 : 1), "\(reason)")
            }
            let line = lines.withLock { $0.removeFirst() }
            #expect(line == reason + ": new connections show the certificate from before")
            #expect(throws: HTTPError(.tls, reason)) { try self.certificate() }
        }
        try put(new)
        certificate.look()
        #expect(certificate.pair.chainPEM == new.certificatePEM)
        #expect(certificate.pair.keyPEM == new.keyPEM)
    }

    @Test func `The end of a certificate is told in time`() throws {
        let authority = try TestPKI().authority
        for (days, count) in [(300, 0), (340, 1), (400, 1)] {
            let request = CertificateRequest(commonName: "server", isServer: true)
            try put(authority.issue(request, now: .now().adding(seconds: Int64(-days) * 86_400)))
            let certificate = try certificate()
            for _ in 1...3 { certificate.look() }
            let told = lines.withLock { lines in
                defer { lines = [] }
                return lines
            }
            #expect(told.count == count)
            #expect(told.allSatisfy { $0.hasPrefix("\(folder.path)/crt expires at 20") })
        }
    }
}
