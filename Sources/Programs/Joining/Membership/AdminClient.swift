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

    /// Connects to the first server that accepts.
    package init(_ directory: DataDirectory, user: String) async throws {
        let authority: CertificateAuthority = try AccessKeys(directory: directory).authority()
        let pair: CertificatePair = try authority.issue(
            CertificateRequest(commonName: user, organizations: ["system:masters"], isClient: true),
            now: .now())
        let tls = TLSClientOptions(
            authorityPEM: try directory.apiTrust(),
            certificate: TLSCertificate(chainPEM: pair.certificatePEM, keyPEM: pair.keyPEM))
        for server in try KnownServers(directory).all {
            if let open = try? await HTTPClientConnection.connect(
                host: server.host, port: Int(server.port), tls: tls,
                group: MultiThreadedEventLoopGroup.singleton)
            {
                connection = open
                return
            }
        }
        throw CommandError("no API server answers")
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
