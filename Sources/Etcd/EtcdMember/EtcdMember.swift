import Basics
import EtcdAPI
import HTTP
package import Host
package import MemberFiles
import PKI
import Replica
package import ServerOptions

/// A server that etcd's flags describe: its folder, the cluster's layout, and what it is told.
package struct EtcdMember: Sendable {
    let options: EtcdOptions
    let flags: EtcdFlags
    package let directory: DataDirectory

    package init(_ flags: EtcdFlags) throws(EtcdFlags.Failure) {
        var problems = Problems()
        self.init(flags, &problems)
        try problems.check()
    }

    init(_ flags: EtcdFlags, _ problems: inout Problems) {
        self.flags = flags
        directory = DataDirectory(EtcdOptions.dataDirectory(of: flags))
        // A layout that cannot be read is reported when it is needed.
        let hasRun: Bool =
            directory.hasLayout && (try? directory.readLayout())?.isBootstrapped != false
        let hasRunAsEtcd: Bool = (try? EtcdDirectory(directory.path).isPresent()) == true
        options = EtcdOptions(flags, isFirstStart: !hasRun && !hasRunAsEtcd, &problems)
    }

    /// The layout that is in the folder, with this start's addresses, or that of the flags.
    func layout() throws(HostError) -> ClusterLayout {
        // With its parents, as etcd does.
        do { try Files.makeDirectories(directory.path) } catch {
            throw HostError(wrapping: error)
        }
        var layout: ClusterLayout
        if directory.hasLayout {
            layout = try directory.readLayout()
            guard layout.replicas.contains(where: { $0.name == options.name }) else {
                throw HostError(
                    "\(directory.path) holds members"
                        + " \(layout.replicas.map(\.name).joined(separator: ", ")), and not"
                        + " \(options.name): give its --name, or --replica N for a cluster of"
                        + " `martlet up`")
            }
        } else {
            layout = ClusterLayout(
                clusterID: options.clusterID, replicas: [], nodes: [], isStoreOnly: true,
                isPlaintext: !options.listenPeer.isSecure, isBootstrapped: false)
        }
        for member in options.members { place(member, in: &layout) }
        if let own = layout.replicas.firstIndex(where: { $0.name == options.name }) {
            layout.replicas[own].clientURLs = options.advertiseClients
        }
        return layout
    }

    /// This member's place in a layout.
    package func own(in layout: ClusterLayout) throws(HostError) -> ClusterLayout.Replica {
        guard let own = layout.replicas.first(where: { $0.name == options.name }) else {
            throw HostError("\(options.name) is not in \(directory.layoutPath)")
        }
        return own
    }

    /// Once the cluster has begun, only this member's own address can change here.
    private func place(_ member: EtcdOptions.Member, in layout: inout ClusterLayout) {
        let known = layout.replicas.firstIndex { $0.name == member.name }
        guard known != nil || !layout.isBootstrapped else { return }
        var replica =
            known.map { layout.replicas[$0] }
            ?? ClusterLayout.Replica(
                number: layout.replicas.count + 1, memberID: member.id, storePort: 0, apiPort: 0)
        replica.name = member.name
        // Release 0.3 stored `localhost` as its address, and the other members know it so.
        if known == nil || replica.host != member.peerURL.address {
            replica.host = member.peerURL.host
        }
        replica.peerPort = member.peerURL.port
        if let known { layout.replicas[known] = replica } else { layout.replicas.append(replica) }
    }

    package func serverOptions() throws -> ServerOptions {
        var server = ServerOptions()
        server.quotaBytes = options.quotaBytes
        server.requests = RequestLimits(
            bytesMax: options.requestBytesMax, operationsMax: options.transactionOperationsMax)
        server.concurrentStreamsMax = options.concurrentStreamsMax
        server.heartbeatMilliseconds = options.heartbeatMilliseconds
        server.electionMilliseconds = options.electionMilliseconds
        if let period = options.corruptCheckMilliseconds { server.hashCheckMilliseconds = period }
        server.compaction = options.compaction
        if let period = options.progressMilliseconds { server.progressMilliseconds = period }
        server.notesBootstrap = true
        if let manager = ServiceManager(environment: flags.environment) {
            server.whenReady = manager.reportReady
        }
        server.auth = EtcdAuthOptions(
            tokens: try tokens(), takesCertificateNames: try flags.isOn("client-cert-auth"))
        server.peerListeners = options.listenPeers.map { ($0.address, $0.port) }
        if options.listenPeer.isSecure { server.peerTLS = try peerTLS() }
        let isSecure = (options.listenClients + options.listenMetrics).contains(where: \.isSecure)
        let tls = isSecure ? try clientTLS() : nil
        func port(_ url: EtcdURL) -> ServerOptions.Port {
            var port = ServerOptions.Port(
                host: url.address, port: url.port, tls: url.isSecure ? tls : nil)
            port.socketPath = url.socketPath
            return port
        }
        server.clientPorts = options.listenClients.map(port)
        server.metricsPorts = options.listenMetrics.map(port)
        return server
    }

    func tokens() throws(HostError) -> TokenTable {
        switch options.tokens {
        case .simple(let lifeSeconds): return TokenTable(lifeSeconds: lifeSeconds)
        case .jwt(let jwt):
            // `text` reports a file that cannot be read.
            let bytes: Bytes? = (jwt.privateKeyFile ?? jwt.publicKeyFile).flatMap {
                try? Files.load($0)
            }
            let isText: Bool = String(validating: bytes ?? [], as: UTF8.self) != nil
            do throws(JWTMint.Failure) {
                return TokenTable(
                    try JWTMint(
                        method: jwt.method, privatePEM: try text(jwt.privateKeyFile),
                        publicPEM: try text(jwt.publicKeyFile), binarySecret: isText ? nil : bytes,
                        lifeSeconds: jwt.lifeSeconds))
            } catch {
                throw HostError("\(flags.source("auth-token")): \(error)")
            }
        }
    }

    private func text(_ file: String?) throws(JWTMint.Failure) -> String? {
        guard let file else { return nil }
        do { return try Files.loadText(file) } catch {
            throw JWTMint.Failure(description: "\(error)")
        }
    }

    /// As in etcd an authority for clients' certificates is enough to ask for them, on all ports.
    func clientTLS() throws -> TLSServerOptions {
        let authority = path("trusted-ca-file")
        if authority == nil, try flags.isOn("client-cert-auth") {
            throw HostError("--client-cert-auth needs --trusted-ca-file")
        }
        var tls = TLSServerOptions(
            certificate: try certificate("cert-file", "key-file"),
            clientAuthorityPEM: try authority.map { try Files.loadText($0) },
            clientCertificates: authority == nil ? .none : .required)
        tls.versions = options.tlsPolicy.versions
        tls.cipherSuites = options.tlsPolicy.cipherSuites
        return tls
    }

    func peerTLS() throws -> ReplicaConfiguration.PeerTLS {
        ReplicaConfiguration.PeerTLS(
            authorityPEM: try peerAuthority(),
            certificate: try certificate("peer-cert-file", "peer-key-file"))
    }

    /// Whether the peer port has TLS but no authority, so that no peer can connect.
    package var trustsNoPeer: Bool {
        options.listenPeer.isSecure && path("peer-trusted-ca-file") == nil
    }

    /// Peers always authenticate, so only a member without peers can do without an authority. It
    /// gets one that has signed nothing and whose key is discarded.
    private func peerAuthority() throws -> String {
        guard trustsNoPeer, flags.list("initial-cluster", default: "").count <= 1,
            try !directory.hasLayout || directory.readLayout().replicas.count == 1
        else { return try Files.loadText(try needed("peer-trusted-ca-file")) }
        return try CertificateAuthority.create(commonName: "no peers", now: .now())
            .pair.certificatePEM
    }

    private func certificate(
        _ certificate: String, _ key: String
    ) throws(HostError) -> TLSCertificate {
        try CertificateFiles.shown(certificate: try needed(certificate), key: try needed(key))
    }

    private func needed(_ flag: String) throws(HostError) -> String {
        guard let path = path(flag) else { throw HostError("https needs --\(flag)") }
        return path
    }

    /// An empty value is none, as in etcd.
    func path(_ flag: String) -> String? {
        flags.values[flag].flatMap { $0.isEmpty ? nil : $0 }
    }
}
