import Basics
package import Documents
package import HTTP
import Host
import NIOCore
import NIOPosix
import PKI
package import Settings
import Supervisor

/// Calls the Kubernetes API as an administrator, with the keys of a data directory.
package struct AdminClient: Sendable {
    package let connection: HTTPClientConnection

    /// Connects to the first server that is in service, or else to the first that accepts.
    package init(_ directory: DataDirectory, user: String) async throws {
        let authority: CertificateAuthority = try AccessKeys(directory: directory).authority()
        let pair: CertificatePair = try authority.issue(
            CertificateRequest(commonName: user, organizations: ["system:masters"], isClient: true),
            now: .now())
        let tls = TLSClientOptions(
            authorityPEM: try directory.apiTrust(),
            certificate: TLSCertificate(chainPEM: pair.certificatePEM, keyPEM: pair.keyPEM))
        let servers: [ServerAddress] = try KnownServers(directory).all
        var fallback: HTTPClientConnection?
        for server in servers {
            guard
                let open = try? await HTTPClientConnection.connect(
                    host: server.host, port: Int(server.port), tls: tls,
                    group: MultiThreadedEventLoopGroup.singleton)
            else { continue }
            if servers.count > 1, await !Self.isInService(open) {
                if fallback == nil { fallback = open } else { open.close() }
                continue
            }
            fallback?.close()
            connection = open
            return
        }
        guard let first = fallback else { throw CommandError("no API server answers") }
        connection = first
    }

    private static func isInService(_ connection: HTTPClientConnection) async -> Bool {
        let timer = connection.eventLoop.scheduleTask(in: .seconds(5)) { connection.close() }
        defer { timer.cancel() }
        let response: HTTPClientResponse? = try? await connection.request(
            HTTPClientRequest(target: "/healthz/etcd"), body: [], bodyBytesMax: 1 << 20)
        return response?.status == 200
    }

    /// Nil for 404; any other refusal is an error with the server's message.
    package func call(
        _ method: String, _ target: String, type: String = "application/json", body: JSON? = nil
    ) async throws -> JSON? {
        let timer = connection.eventLoop.scheduleTask(in: .seconds(60)) { connection.close() }
        defer { timer.cancel() }
        let response: HTTPClientResponse = try await connection.request(
            HTTPClientRequest(method: method, target: target, headers: ["content-type": type]),
            body: body?.bytes() ?? [], bodyBytesMax: 64 << 20)
        let json: JSON? = try? JSON.parse(response.body)
        if response.status < 300, let json { return json }
        if response.status == 404, ["GET", "DELETE"].contains(method) { return nil }
        throw CommandError(json?["message"]?.stringValue ?? "HTTP status \(response.status)")
    }
}
