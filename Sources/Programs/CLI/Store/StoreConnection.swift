import ArgumentParser
import Credentials
import HTTP
import Host
import HostFiles
import Launcher
import NIOCore
import NIOPosix
import RemoteStore

/// How a store command finds the store: a data directory, or endpoints as etcdctl has them.
struct StoreConnectionOptions: ParsableArguments, ChoosesCluster {
    @OptionGroup var place: ClusterFlags

    @Option(
        help: """
            Comma-separated endpoints instead of the data directory's, for example \
            https://127.0.0.1:2379.
            """)
    var endpoints: String?

    @Option(help: "CA certificate of the servers (PEM file).", completion: .file())
    var cacert: String?

    @Option(help: "Client certificate (PEM file).", completion: .file())
    var cert: String?

    @Option(help: "Key of the client certificate (PEM file).", completion: .file())
    var key: String?

    @Option(help: "User and password as NAME:PASSWORD, for a store with auth enabled.")
    var user: String?

    /// The data directory, if that is what was given.
    var directory: DataDirectory? { chosenCluster?.directory }
    var chosenCluster: ClusterFlags? { endpoints == nil ? place : nil }

    func validate() throws {
        if place.name != nil, endpoints != nil {
            throw ValidationError("--name does not go with --endpoints")
        }
        if place.dataDir != nil, endpoints != nil {
            throw ValidationError("--data-dir does not go with --endpoints")
        }
        if endpoints?.contains("https://") != true, cacert != nil || cert != nil || key != nil {
            throw ValidationError("--cacert, --cert and --key need --endpoints with https://")
        }
    }
}

/// A connection to the store's client ports, and what made it.
struct StoreConnection {
    let channel: GRPCChannel
    let store: RemoteStore
    let endpoints: [GRPCChannel.Endpoint]
    /// `endpoints`, and behind them those of the other servers that a joined host knows.
    let allEndpoints: [GRPCChannel.Endpoint]
    let tls: TLSClientOptions?
    let group: MultiThreadedEventLoopGroup
    /// The data directory, if the store was found through it.
    let directory: DataDirectory?

    /// What to call one of `endpoints`. Only a data directory lists them by replica.
    func name(at index: Int) -> String {
        let endpoint: GRPCChannel.Endpoint = endpoints[index]
        if index < replicaNumbers.count { return "replica-\(replicaNumbers[index])" }
        return endpoint.unixPath ?? "\(endpoint.host):\(endpoint.port)"
    }
    private let token: String?
    /// The replica behind each of `endpoints`. Removed replicas leave gaps in these numbers.
    private let replicaNumbers: [Int]

    /// - Parameter owner: replaces the certificate that the options name.
    init(_ options: StoreConnectionOptions, owner: TLSClientOptions? = nil)
        async throws(HostError)
    {
        let (external, numbers) = try Self.external(options)
        replicaNumbers = numbers
        directory = options.directory
        endpoints = try external.addresses()
        guard !endpoints.isEmpty else { throw HostError("--endpoints is empty") }
        allEndpoints = endpoints + (try Self.otherServers(options.directory))
        if let owner { tls = owner } else { tls = try external.tls(.client) }
        group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        token = try await StoreLogin.token(options.user, allEndpoints, tls, group)
        channel = GRPCChannel(endpoints: allEndpoints, tls: tls, group: group, token: token)
        store = RemoteStore(channel: channel)
    }

    /// A channel to one endpoint alone.
    func channel(to endpoint: GRPCChannel.Endpoint) -> GRPCChannel {
        GRPCChannel(endpoints: [endpoint], tls: tls, group: group, token: token)
    }

    /// At this host's `--store-port`; one that has another port merely refuses the connection.
    private static func otherServers(
        _ directory: DataDirectory?
    ) throws(HostError) -> [GRPCChannel.Endpoint] {
        guard let hostFiles: StoredHost = directory?.load(),
            let own = try hostFiles.joined?.identity,
            try hostFiles.layout.externalStore == nil
        else { return [] }
        return try KnownServers(hostFiles).all.filter { !$0.name.isEmpty && $0.name != own.name }
            .map { GRPCChannel.Endpoint(host: $0.host, port: Int(own.storePort)) }
    }

    private static func external(
        _ options: StoreConnectionOptions
    ) throws(HostError) -> (store: ExternalStore, replicaNumbers: [Int]) {
        if let given = options.endpoints {
            let store = ExternalStore(
                endpoints: given.split(separator: ",").map(String.init),
                authorityPath: options.cacert, certificatePath: options.cert,
                keyPath: options.key)
            return (store, [])
        }
        let directory = options.place.directory
        let layout = try directory.load().currentLayout()
        if let external: ExternalStore = layout.externalStore {
            return (external, external.endpoints.indices.map { $0 + 1 })
        }
        let numbers: [Int] = layout.activeReplicas.flatMap { replica in
            layout.storeEndpoints(of: replica).map { _ in replica.number }
        }
        return (directory.ownStore(at: layout.storeEndpoints), numbers)
    }
}
