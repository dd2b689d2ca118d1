import Credentials
import HTTP
import Host
import HostFiles
import Objects
import PluginParameters
import ReplicaCore
import Supervisor

/// `--rejoin`: a host takes new credentials from its cluster, and keeps `node/`, which holds its
/// volumes and the state of its pods.
///
/// Until it is complete, the file `rejoining` holds the host's secret and prevents an ordinary
/// start. Every step can be repeated.
extension Enrollment {
    var rejoinPath: String { directory.path + "/rejoining" }

    /// Returns the new layout, or nil if the host should start as it is.
    mutating func rejoin() async throws -> ClusterLayout? {
        guard let server = options.server else { throw HostError("--rejoin needs --server") }
        let unfinished: String? = try StateFile(text: rejoinPath).get()
        var identity: HostIdentity = host.identity
        identity.proof = nil
        let (token, client, cluster): (JoinToken, JoinClient, ClusterDescription)
        do {
            (client, token) = try await JoinClient.trusting(try options.readToken(), server: server)
            cluster = try await client.ask(.describe, JoinRequest(identity, token: token))
        } catch {
            // The flag may stay in a configuration file after its token has expired or is deleted.
            guard unfinished == nil, let used = host.rejoinToken, !changesRole,
                (try? options.readToken())?.id ?? used == used
            else { throw error }
            return nil
        }
        let old: ClusterLayout = try hostFiles.layout
        var layout: ClusterLayout = try adoptAgain(cluster)
        try RuntimeIdentity.keep(in: directory, old)
        let known: String = identity.secret
        identity.secret = unfinished ?? (changesRole ? HostIdentity.newSecret() : known)
        let response: JoinResponse = try await register(&identity, with: token, at: client)
        try Files.save(rejoinPath, text: identity.secret, mode: 0o600)

        let keepsReplica: Bool = try isReplicaCurrent(in: layout, memberID: response.memberID)
        let hasOtherKeys: Bool =
            changesRole || (options.role == .server && !keepsReplica) || unfinished != nil
            || (try? directory.apiTrust()) != client.tls.authorityPEM
        try setAside((keepsReplica ? [] : ["replica-1"]) + (hasOtherKeys ? ["pki"] : []))
        if changesRole { Files.remove(directory.kubeconfigPath) }
        Files.remove(directory.pendingAuthoritiesPath)
        if keepsReplica { layout.isRestored = old.isRestored }
        host.identity = identity
        host.rejoinToken = token.id
        try install(response, from: client, cluster, into: &layout)
        return layout
    }

    /// The host's links, rules and pods are made for the ranges that it has.
    private mutating func adoptAgain(_ cluster: ClusterDescription) throws -> ClusterLayout {
        guard cluster.copyID == nil || cluster.copyID == host.copyID else {
            throw HostError(
                "--rejoin: that cluster was restored with --as-copy, and takes no host of another"
                    + " one; join it with an empty --data-dir")
        }
        guard network.serviceRange == cluster.serviceCIDR,
            network.clusterRange == cluster.clusterCIDR,
            (host.podNetwork == .cni) == (cluster.podNetwork == .cni)
        else {
            throw HostError(
                "--rejoin: that cluster has another pod network or Service range than the one that"
                    + " this host belonged to; give another cluster another --data-dir")
        }
        var cluster: ClusterDescription = cluster
        cluster.proxyMode = network.proxyMode.rawValue
        host.disabled = []
        return try adopt(cluster)
    }

    /// The host's secret proves its claim to its name. A removal has revoked it and freed the name.
    private func register(
        _ identity: inout HostIdentity, with token: JoinToken, at client: JoinClient
    ) async throws -> JoinResponse {
        let wasUnfinished: Bool = try Files.isPresent(rejoinPath)
        if wasUnfinished || !changesRole {
            do {
                return try await client.ask(.register, JoinRequest(identity, token: token))
            } catch let error as APIError where error.code == 410 {
                identity.secret = HostIdentity.newSecret()
            }
        }
        try Files.save(rejoinPath, text: identity.secret, mode: 0o600)
        do {
            return try await client.ask(.register, JoinRequest(identity, token: token))
        } catch let error as APIError where error.code < 500 && !wasUnfinished {
            Files.remove(rejoinPath)
            throw error
        }
    }

    /// Whether the replica on this host is the cluster's member of this name, whose votes and
    /// acknowledgements must not be lost.
    private func isReplicaCurrent(in layout: ClusterLayout, memberID: String?) throws -> Bool {
        let replica = ReplicaDirectory(directory.replicaPath(1))
        guard options.role == .server else { return false }
        guard let own = try replica.readIdentity() else { return true }
        return own.clusterID == layout.clusterID && memberID == hexadecimal(own.memberID)
    }

    /// The old replica and keys may be all that is left of writes that a restore has undone.
    private func setAside(_ names: [String]) throws {
        let present: [String] = try names.filter { try Files.isPresent("\(directory.path)/\($0)") }
        guard !present.isEmpty else { return }
        let aside: String = try directory.makeAsideFolder("before-rejoin")
        for file in ["cluster.json", "host.json"] {
            try Files.save(
                "\(aside)/\(file)", try Files.load("\(directory.path)/\(file)"), mode: 0o600)
        }
        for name in present {
            try Files.rename("\(directory.path)/\(name)", to: "\(aside)/\(name)")
        }
        try Files.sync(directory: aside)
        try Files.sync(directory: directory.path)
        notify(.progress("moved the old \(present.joined(separator: " and ")) to \(aside)"))
    }
}
