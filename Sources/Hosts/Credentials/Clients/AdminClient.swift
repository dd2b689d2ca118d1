import Basics
package import Documents
package import HTTP
import Host
package import HostFiles
import KubernetesClient
import NIOCore
import NIOPosix
import PKI
import Supervisor

/// A connection to the Kubernetes API as an administrator, with the keys of a data directory.
package struct AdminClient: Sendable {
    package let connection: HTTPClientConnection

    /// Connects to the first server that is in service, or else to the first that accepts.
    package init(_ hostFiles: StoredHost, user: String) async throws {
        let directory: DataDirectory = hostFiles.directory
        let authority: CertificateAuthority = try AccessKeys(directory: directory).authority()
        let tls = TLSClientOptions(
            authorityPEM: try directory.apiTrust(),
            certificate: try authority.clientCertificate(for: user, in: ["system:masters"]))
        // A paused server accepts the connection, and would hold up each call for ten seconds.
        let faults: [String: InjectedFault] = (try? directory.faults())?.faults ?? [:]
        let servers: [ServerAddress] = try KnownServers(hostFiles).all.filter {
            faults[$0.name] != .pause
        }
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
        guard let first = fallback else { throw HostError("no API server answers") }
        connection = first
    }

    private static func isInService(_ connection: HTTPClientConnection) async -> Bool {
        let client = KubernetesClient(connection, within: .seconds(5))
        return (try? await client.send(HTTPClientRequest(target: "/healthz/etcd"), []))?.status
            == 200
    }

    /// Nil for 404; any other refusal is an error with the server's message.
    package func call(
        _ method: String, _ target: String, type: String = "application/json", body: JSON? = nil
    ) async throws -> JSON? {
        do {
            return try await KubernetesClient(connection, within: .seconds(60))
                .call(method, target, type: type, body: body?.bytes() ?? [])
        } catch let refusal as KubernetesClient.Refusal {
            if refusal.status == 404, ["GET", "DELETE"].contains(method) { return nil }
            throw HostError(refusal.description)
        }
    }
}
