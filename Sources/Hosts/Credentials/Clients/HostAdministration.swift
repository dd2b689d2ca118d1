import Basics
package import HTTP
import Host
package import HostFiles
import PKI

/// Manages tokens and hosts with the keys in a server's data directory.
package struct HostAdministration {
    package let server: ServerAddress
    /// For the command with which a host joins.
    package let entrance: ServerAddress
    let servers: [ServerAddress]
    package let tls: TLSClientOptions

    package init(_ hostFiles: StoredHost) throws {
        let directory: DataDirectory = hostFiles.directory
        guard let host = try hostFiles.joined, let own = host.ownServer else {
            throw HostError(
                "\(directory.path) is not the data directory of a server that was started with"
                    + " --cluster-init or --server; run this on one, as root")
        }
        server = own
        entrance = host.sharedServer ?? own
        servers = try KnownServers(hostFiles).all.filter { !$0.name.isEmpty }
        let authority: CertificateAuthority = try ClusterPKI(directory, now: .now()).api
        tls = TLSClientOptions(
            authorityPEM: try directory.apiTrust(),
            certificate: try authority.clientCertificate(
                for: "kubernetes-admin", in: ["system:masters"]))
    }

    var client: JoinClient { JoinClient(servers: servers, tls: tls) }

    func client(of server: ServerAddress) -> JoinClient { JoinClient(servers: [server], tls: tls) }

    package func createToken(role: HostRole, seconds: Int64, description: String) async throws
        -> JoinToken
    {
        let token = JoinToken(authorityPEM: tls.authorityPEM)
        let record = TokenRecord(
            token, role: role, expires: .now().adding(seconds: seconds), description: description)
        let _: Bool = try await client.ask(.createToken, record)
        return token
    }

    package func tokens() async throws -> [TokenRecord] { try await client.ask(.listTokens, true) }

    package func deleteToken(_ id: String) async throws {
        let _: Bool = try await client.ask(.deleteToken, id)
    }

    /// Asks another server than the one that is removed, which could not finish the job.
    package func removeHost(_ name: String) async throws {
        let others: [ServerAddress] = servers.filter { $0.name != name }
        guard !others.isEmpty else { throw HostError("\(name) is the cluster's only server") }
        let _: Bool = try await JoinClient(servers: others, tls: tls).ask(.remove, name)
    }
}
