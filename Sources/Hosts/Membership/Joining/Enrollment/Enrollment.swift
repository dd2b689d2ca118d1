import Basics
import Credentials
import HTTP
import Host
package import HostFiles
import HostPlan
import Objects
import PluginParameters
import Resources
package import Supervisor

/// Makes a host a member of a multi-host cluster: it founds one, joins one, or starts again.
///
/// Everything that can be checked is checked before the cluster or the directory changes. The
/// caller saves the resulting settings and layout, and then calls `finish`.
package struct Enrollment {
    let hostFiles: StoredHost
    let plan: JoinedPlan
    package var host: HostSettings
    package var network: NetworkSettings
    let runtime: RuntimeSettings.Kind
    let notify: Notify

    var directory: DataDirectory { hostFiles.directory }
    var options: HostOptions { plan.options }
    var changesRole: Bool { plan.changesRole }

    /// Holds the host's secret between the first attempt to join and its success.
    private var pendingPath: String { directory.path + "/joining.json" }

    package init(
        _ hostFiles: StoredHost, _ options: HostOptions, runtime: RuntimeSettings.Kind,
        notify: @escaping Notify = { _ in }
    ) throws {
        (self.hostFiles, self.runtime, self.notify) = (hostFiles, runtime, notify)
        plan = try JoinedPlan(options, hostFiles)
        network = try hostFiles.network
        let found: HostAddress = try Self.address(options, remembered: try hostFiles.joined)
        host = try plan.settings(hostName: hostName(), address: found.address)
        found.record(in: &host)
        let node = try NodeSettings(arguments: options.kubernetes.kubeletArguments)
        host.identity.hasCloudProvider = node.hasCloudProvider ? true : nil
        host.identity.providerID = node.providerID
    }

    /// - Parameter snapshot: prepared by `ClusterRestore`, for the store to begin with.
    package mutating func run(restoring snapshot: String?) async throws -> ClusterLayout {
        if plan.isNew, hostFiles.hasLayout, !Files.mayExist(pendingPath) {
            throw HostError(
                "\(directory.path) belongs to a local cluster or a store member; choose another"
                    + " --data-dir")
        }
        if !plan.isNew { try checkChangedAPIAddress() }
        if options.role == .server {
            let chosen: [ChosenToken.Digest] = try options.chosenTokens(
                isFirst: snapshot != nil || host.server == nil, isNew: plan.isNew)
            for token in chosen where host.chosenTokens?.contains(token) != true {
                notify(.note("this server chooses the \(token.role) token \(token.id)"))
            }
            host.chosenTokens = chosen.isEmpty ? nil : chosen
        }
        if snapshot != nil || plan.way == .found {
            network.clusterDomain =
                options.kubernetes.network.clusterDomain ?? network.clusterDomain
        }
        if let snapshot { return try restore(snapshot) }
        return try await enter()
    }

    /// Removes what lets an interrupted join go on.
    package func finish() {
        Files.remove(pendingPath)
        Files.remove(rejoinPath)
    }

    private mutating func enter() async throws -> ClusterLayout {
        switch plan.way {
        case .found:
            try await checkEtcdIsUnused()
            return try found()
        case .join(let server): return try await join(server)
        case .rejoin, .resume:
            if plan.way == .rejoin, let rejoined = try await rejoin() { return rejoined }
            try await checkMayResume()
            return try resume()
        }
    }

    private mutating func found() throws -> ClusterLayout {
        let asked: NetworkOptions = options.kubernetes.network
        network.serviceRange = asked.serviceRange ?? network.serviceRange
        network.clusterRange = asked.clusterRange ?? network.clusterRange
        try network.adoptIPv6(asked, mayAdd: true)
        host.podNetwork = options.podNetwork ?? .vxlan
        try check(hasReplica: options.externalStore == nil)
        try checkRoutes()
        try checkAPIAddressIsFree()
        try Files.save(pendingPath, try JoinCoding.encode(host.identity), mode: 0o600)
        let credentials = HostCredentials(try ClusterPKI(directory, now: .now()).api)
        _ = try AccessKeys(directory: directory).tokenKey()
        host.identity.proof = credentials.proof(of: host.identity)
        host.identity.podCIDR = IPNetwork(network.clusterRange.host(256), prefixLength: 24)
        try directory.install(try credentials.files(for: host.identity, now: .now()))
        var layout: ClusterLayout = layout(clusterID: .random(in: 1 ... .max))
        layout.isBootstrapped = false
        return layout
    }

    private mutating func join(_ server: ServerAddress) async throws -> ClusterLayout {
        let (client, token): (JoinClient, JoinToken) = try await JoinClient.trusting(
            try options.readToken(), server: server
        ) { [notify] in notify(.progress("waiting for the cluster: " + $0)) }
        let cluster: ClusterDescription = try await client.ask(
            .describe, JoinRequest(host.identity, token: token))
        var layout: ClusterLayout = try adopt(cluster)
        try checkRoutes()
        if host.apiAddress != cluster.apiAddress.flatMap({ IPAddress($0.host) }) {
            try checkAPIAddressIsFree()
        }
        let pending = StateFile<HostIdentity>(decoding: pendingPath)
        if let earlier = try pending.advising("delete it to join as a new host").get(),
            earlier.name == host.identity.name, earlier.role == options.role,
            earlier.isWitness == host.identity.isWitness
        {
            host.identity.secret = earlier.secret
        }
        try Files.save(pendingPath, try JoinCoding.encode(host.identity), mode: 0o600)
        let response: JoinResponse
        do {
            response = try await client.ask(.register, JoinRequest(host.identity, token: token))
        } catch let error as APIError where error.code < 500 && !directory.hasLayout {
            Files.remove(pendingPath)
            throw error
        }
        // The flags with which it joined must also do for later starts.
        if options.rejoins { host.rejoinToken = token.id }
        try install(response, from: client, cluster, into: &layout)
        return layout
    }

    /// Takes over what a server has answered to a registration with a token.
    mutating func install(
        _ response: JoinResponse, from client: JoinClient, _ cluster: ClusterDescription,
        into layout: inout ClusterLayout
    ) throws {
        host.identity.proof = response.proof
        host.identity.podCIDR = response.podCIDR
        try directory.install(response.files)
        try directory.install(["api-ca.crt": Bytes(client.tls.authorityPEM.utf8)])
        try response.authorities?.writeFiles(to: directory)
        try KnownServers(hostFiles).save(response.servers)
        if options.role == .server, layout.externalStore == nil, !cluster.storeEndpoints.isEmpty {
            layout.externalStore = SharedKeys(directory).externalStore(cluster.storeEndpoints)
        }
    }

    mutating func adopt(_ cluster: ClusterDescription) throws -> ClusterLayout {
        guard let id = UInt64(cluster.clusterID, radix: 16) else {
            throw HostError("the server sent the invalid cluster id \(cluster.clusterID)")
        }
        guard options.externalStore == nil || !cluster.storeEndpoints.isEmpty else {
            throw HostError("--store-endpoints: the servers of this cluster hold its state")
        }
        guard !host.isWitness || cluster.takesWitnesses == true else {
            throw HostError("--witness needs servers that hold the cluster's state")
        }
        network.serviceRange = cluster.serviceCIDR
        network.clusterRange = cluster.clusterCIDR
        network.ipv6 = cluster.ipv6
        network.clusterDomain = cluster.clusterDomain
        network.tokenIssuers = cluster.tokenIssuers
        network.nodePorts = cluster.nodePorts
        network.proxyMode = ProxyMode(rawValue: cluster.proxyMode) ?? .nftables
        host.podNetwork = cluster.podNetwork
        host.copyID = cluster.copyID
        host.podSecurity = options.role == .server ? cluster.podSecurity : nil
        if let asked = options.podNetwork, asked != cluster.podNetwork {
            throw HostError(
                "--pod-network \(asked): the cluster uses \(cluster.podNetwork), which a join does"
                    + " not change", remedy: .seeSettings)
        }
        host.disabled = options.role == .agent ? cluster.disabled : cluster.disabledOnServers ?? []
        if host.tlsNames.isEmpty { host.tlsNames = cluster.tlsNames }
        try adoptAPIAddress(cluster)
        try checkEncryption(hasKey: cluster.encryptsSecrets)
        try check(hasReplica: cluster.storeEndpoints.isEmpty)
        return layout(clusterID: id)
    }

    private mutating func resume() throws -> ClusterLayout {
        guard directory.hasLayout else {
            throw HostError("\(directory.path) has keys but no cluster.json; pass --restore")
        }
        guard try !Files.isPresent(rejoinPath) else {
            throw HostError("a --rejoin was interrupted; \(host.identity.rejoinAdvice)")
        }
        // After a rejoin, a configuration file may still hold a token of the earlier CAs.
        if host.rejoinToken == nil, case .generated(let token)? = try? options.readToken(),
            !token.pins(try directory.apiTrust()),
            try !Authorities.installed(in: directory).formerPins.contains(token.authorityHash)
        {
            throw HostError(
                "the token pins another CA than that of the cluster in \(directory.path); if that"
                    + " cluster was restored or has new CAs, add --rejoin, which keeps this host's"
                    + " volumes")
        }
        var layout: ClusterLayout = try hostFiles.layout
        if let store = options.externalStore {
            try directory.check(layout.externalStore, against: store)
            layout.externalStore = store
        }
        try check(hasReplica: layout.externalStore == nil)
        if options.role == .server { _ = try ownCredentials() }
        if try KnownServers(hostFiles).all.count(where: { !$0.name.isEmpty }) > 1 {
            try checkEncryption(hasKey: SharedKeys(directory).hasSecretsKey)
        }
        layout.replicas[0].host = "\(host.identity.address)"
        layout.replicas[0].apiPort = Int(host.apiPort)
        return layout
    }

    /// A host's layout lists only the host itself. Replicas learn of each other through Raft.
    func layout(clusterID: UInt64) -> ClusterLayout {
        var replica = ClusterLayout.Replica(
            number: 1, memberID: .random(in: 1 ... .max), host: "\(host.identity.address)",
            storePort: Int(host.identity.storePort), apiPort: Int(host.apiPort))
        replica.name = host.identity.name
        return ClusterLayout(
            clusterID: clusterID, replicas: [replica], nodes: [replica.name], isStoreOnly: false,
            isPlaintext: false, externalStore: options.externalStore, isBootstrapped: true)
    }
}
