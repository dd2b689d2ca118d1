import APIServer
import Admission
import Basics
import Credentials
import Host
import HostFiles
import Joining
import PluginParameters

extension ControlPlane {
    /// Nil under `martlet up`, which no host can join.
    func joinService(_ server: APIServer, _ admission: AdmissionSettings) async throws
        -> JoinService?
    {
        guard let host = try hostFiles.joined, let own = host.ownServer else {
            return nil
        }
        let layout: ClusterLayout = try hostFiles.layout
        let network: NetworkSettings = try hostFiles.network
        var cluster = ClusterDescription(
            clusterID: hexadecimal(layout.clusterID), serviceCIDR: network.serviceRange,
            clusterCIDR: network.clusterRange)
        cluster.ipv6 = network.ipv6
        cluster.clusterDomain = network.clusterDomain
        cluster.tokenIssuers = network.tokenIssuers
        cluster.nodePorts = network.nodePorts
        cluster.podSecurity = try admission.podSecurityText
        cluster.podNetwork = host.podNetwork
        cluster.proxyMode = network.proxyMode.rawValue
        cluster.disabled = kubernetes.disabled.map(\.rawValue).sorted()
        cluster.disabledOnServers = host.disabled.isEmpty ? nil : host.disabled
        cluster.tlsNames = host.tlsNames
        cluster.storeEndpoints = layout.externalStore?.endpoints ?? []
        cluster.takesWitnesses = admin != nil
        cluster.copyID = host.copyID
        cluster.encryptsSecrets = SharedKeys(directory).hasSecretsKey
        return try await JoinService(
            cluster: cluster, own: own,
            credentials: HostCredentials(try ClusterPKI(directory, now: .now()).api),
            pipeline: server.pipeline, admin: admin, hostFiles: hostFiles,
            tunnels: { await server.tunnels.open(to: $0) },
            hasAdmissionFile: kubernetes.access.admissionPath != nil, log: log)
    }

    /// Gives the endpoints of the `kubernetes` Service. Nil under `martlet up`, whose servers only
    /// the relay reaches.
    func serverLister() throws -> (@Sendable () async throws -> [SystemNetwork.Server])? {
        guard let own = try hostFiles.joined?.ownServer else { return nil }
        return { [store] in
            let listed: [ServerAddress] = try await ServerList(store).all()
            return (listed.isEmpty ? [own] : listed).compactMap { server in
                IPAddress(server.host).map { (server.name, $0, Int(server.port)) }
            }
        }
    }

    /// Rewrites the kubeconfig whenever servers join or leave, until the task is cancelled.
    @Sendable func keepKubeconfigCurrent() async {
        await ServerList(store).follow { servers in
            guard !servers.isEmpty else { return }
            do {
                try await onThread { [directory] in try directory.listInKubeconfig(servers) }
            } catch {
                log.warning("the kubeconfig is not updated: \(error)")
            }
        }
    }
}
