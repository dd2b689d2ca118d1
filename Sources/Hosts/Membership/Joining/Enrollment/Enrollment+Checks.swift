import Basics
import Credentials
import HTTP
import Host
import HostFiles
import HostPlan
import KernelRoutes
import Kinds
import Objects
import PluginParameters
import RemoteStore
import ServiceProxy
import Streams
import Supervisor

extension Enrollment {
    static func address(
        _ options: HostOptions, remembered: HostSettings?
    ) throws(HostError) -> HostAddress {
        if let given = options.address {
            guard let found = HostAddress(given) else {
                throw HostError(
                    "--node-ip \(given) is not an address of this host",
                    remedy: remembered == nil ? nil : .forget("node-ip"))
            }
            return found
        }
        if let old = remembered?.identity.address, let found = HostAddress(old) { return found }
        // An interface that is late at boot must not move the host to another network.
        if let name = remembered?.interface, HostAddress.exists(interface: name) {
            let rule = AddressSuccession(
                prefixLength: remembered?.prefixLength, others: remembered?.otherAddresses ?? [])
            return try HostAddress.successor(on: name, by: rule)
        }
        guard let found = HostAddress.detect(server: options.server?.host) else {
            throw HostError("this host has no IPv4 address besides loopback; see --node-ip")
        }
        return found
    }

    /// Checks the flags and the host against the cluster's settings.
    mutating func check(hasReplica: Bool) throws(HostError) {
        guard !host.isWitness || host.externalAddresses.isEmpty else {
            throw HostError("--node-external-ip: a witness has no Node")
        }
        let asked: NetworkOptions = options.kubernetes.network
        guard !host.isWitness else {
            return try NeededPort.joined(host, asked, hasReplica: true).requireFree()
        }
        network.adoptModes(asked)
        do { try network.proxyMode.checkHost() } catch {
            throw HostError("--proxy-mode \(network.proxyMode.rawValue): \(error)")
        }
        network.isClusterRangeFixed = true
        try plan.checkRanges(network, host)
        try checkIPv6()
        let mode = options.podNetwork ?? host.podNetwork
        if let obstacle = host.obstacle(to: mode, isDualStack: network.ipv6 != nil) {
            throw HostError("--pod-network \(mode): \(obstacle)")
        }
        host.use(mode)
        try checkMovingAddresses()
        try plan.checkRuntime(runtime, host)
        if let store = options.externalStore { _ = (try store.addresses(), try store.tls()) }
        try NeededPort.joined(host, asked, hasReplica: hasReplica).requireFree()
    }

    /// For a host that starts again. Each check comes before its replica or its pods can start.
    func checkMayResume() async throws {
        guard let stored = try hostFiles.joined, directory.hasLayout else { return }
        if host.isWitness, try hostFiles.layout.isRestored {
            throw HostError(
                "this witness is its store's only member",
                remedy: .promoteWitness(in: directory.path))
        }
        guard stored.identity.address != host.identity.address else { return }
        // If no server answers, the host starts, and is checked when it registers.
        let tls = TLSClientOptions(authorityPEM: try directory.apiTrust())
        let request = JoinRequest(host.identity)
        let refusal: String? = try await KnownServers(hostFiles).all.firstAnswer { server in
            do {
                let _: ClusterDescription = try await withTimeout(milliseconds: 6_000) {
                    try await server.client(tls).ask(.describe, request)
                }
                return nil
            } catch {
                return (error as? APIError).flatMap { $0.code == 409 ? $0.message : nil }
            }
        }
        if let refusal {
            throw HostError(refusal, kind: .foreignDirectory)
        }
    }

    /// Only for a new host: later, the cluster's own routes are among them.
    ///
    /// - Parameter takesOver: whether routes that a cluster has left on this host are its own.
    func checkRoutes(takesOver: Bool = false) throws(HostError) {
        guard !host.isWitness else { return }
        for route in KernelRoute.all() + KernelRoute.all(.ipv6) {
            if takesOver, route.belongsToCluster { continue }
            for (flag, range) in network.rangesByFlag where route.conflicts(with: range) {
                // The user's network may be in place already.
                if host.podNetwork == .cni, flag == "--cluster-cidr" { continue }
                throw HostError(
                    "the cluster's \(flag) \(range) overlaps this host's route to"
                        + " \(route.destination) on \(route.interface)",
                    remedy: route.belongsToCluster ? .stopOtherCluster : .removeRoute(flag: flag))
            }
        }
    }

    /// A second founder would share the first one's state, but not its CAs and keys.
    func checkEtcdIsUnused() async throws {
        guard let etcd = options.externalStore else { return }
        let channel: GRPCChannel = try etcd.channel()
        defer { channel.close() }
        let store = RemoteStore(channel: channel, patienceMilliseconds: 15_000)
        let servers: [ServerAddress]
        do { servers = try await ServerList(store).all() } catch {
            throw HostError("etcd at \(etcd.text): \(HostError(wrapping: error).message)")
        }
        if let first = servers.first {
            throw HostError(
                "etcd at \(etcd.text) already holds a cluster; join it with --server \(first)")
        }
    }

    /// One of several servers must not encrypt Secrets with a key that only it has.
    func checkEncryption(hasKey: Bool) throws(HostError) {
        guard options.role == .server, options.kubernetes.access.encryptsSecrets, !hasKey else {
            return
        }
        throw HostError(
            "--secrets-encryption: first give all servers of the cluster the same pki/secrets.keys")
    }

    /// A server must not replace a lost CA with a new one, which the other hosts would not trust.
    func ownCredentials() throws -> HostCredentials {
        for name in ["ca.key", "peer-ca.key", "api-ca.key", "service-account.key"] {
            let path: String = "\(directory.pkiPath)/\(name)"
            guard Files.exists(path) else {
                throw HostError("\(path) is missing; copy it from another server or a backup")
            }
        }
        let credentials = HostCredentials(try ClusterPKI(directory, now: .now()).api)
        guard credentials.recognizes(host.identity) else {
            throw HostError("\(directory.pkiPath) and host.json belong to different clusters")
        }
        return credentials
    }
}
