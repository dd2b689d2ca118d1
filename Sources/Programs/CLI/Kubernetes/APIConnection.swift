import ArgumentParser
import Basics
import Documents
import HTTP
import Host
import HostFiles
import Kubeconfigs
import KubernetesClient
import NIOCore
import NIOPosix
import Streams
import Supervisor

/// The flags with which kubectl finds a cluster.
struct APIConnectionOptions: ParsableArguments {
    static var kubeconfigHelp: ArgumentHelp {
        "Kubeconfig file (default: $KUBECONFIG, ~/.kube/config or .martlet/kubeconfig)."
    }

    @OptionGroup var cluster: ClusterNameFlag

    @Option(help: Self.kubeconfigHelp, completion: .file())
    var kubeconfig: String?

    @Option(help: "Context of the kubeconfig.")
    var context: String?

    @Option(
        name: [.customShort("n", allowingJoined: true), .long], help: "Namespace.",
        completion: ShellCompletion.namespaces)
    var namespace: String?

    @Option(help: "Bearer token to use instead of the kubeconfig's user.")
    var token: String?

    @Option(name: .customLong("as"), help: ArgumentHelp("User to impersonate.", valueName: "user"))
    var asUser: String?

    @Option(help: "Group to impersonate; repeatable.")
    var asGroup: [String] = []

    func validate() throws {
        if cluster.name != nil, kubeconfig != nil || context != nil {
            throw ValidationError("--name does not go with --kubeconfig or --context")
        }
    }

    /// Reads the chosen context, and points the hints at its cluster.
    fileprivate func open() throws -> Kubeconfig {
        let named = try cluster.name.map { try NamedCluster(existing: $0).directory }
        let config = try Kubeconfig(path: named?.kubeconfigPath ?? kubeconfig, context: context)
        let directory: DataDirectory? = named ?? config.dataDirectory
        if let directory { Hints.point(at: directory) }
        if named == nil { Hints.current.connection = config.flags }
        Hints.omitImpliedFlags(directory: directory, context: named == nil ? config : nil)
        return config
    }
}

/// The cluster that a kubeconfig names, with errors worded for the person at the terminal.
struct APIConnection: Sendable {
    /// The server rejected the request, so it had no effect.
    struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    /// From the flag or the context.
    let namespace: String?
    /// The context's entry for the server.
    let cluster: KubeconfigEntry
    private let url: ServerURL
    private let api: KubernetesClient
    private let hasProxy: Bool

    /// Without a trailing slash.
    var server: String { "\(url.scheme)://\(url.authority)\(url.prefix)" }

    init(_ options: APIConnectionOptions) async throws {
        let config = try options.open()
        let url: ServerURL = config.server
        let group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
        self.url = url
        cluster = config.cluster
        namespace = options.namespace ?? config.namespace
        let client: BackendClient
        let backend: Backend
        let proxy: ForwardProxy? = try config.proxy()
        hasProxy = proxy != nil
        if let proxy {
            client = BackendClient(group: group) { _ in
                try await proxy.connect(to: url, group: group)
            }
            // The client would dial an address by itself.
            backend = .pod(namespace: "", name: url.host, port: url.port)
        } else {
            client = BackendClient(group: group)
            backend = .address(host: url.host, port: url.port)
        }
        let credentials = try await config.credentials(token: options.token)
        var headers: HTTPHeaders = options.token == nil ? config.impersonation : [:]
        if let value: String = credentials.authorization { headers.set("authorization", value) }
        headers.set("user-agent", "martlet/" + MartletVersion.text)
        if let user: String = options.asUser { headers.set("impersonate-user", user) }
        if !options.asGroup.isEmpty { headers.remove("impersonate-group") }
        for group in options.asGroup { headers.add("impersonate-group", group) }
        api = KubernetesClient(client, to: backend, tls: credentials.tls, within: .seconds(120)) {
            [headers] request in
            var all: HTTPHeaders = headers
            if let type: String = request.headers["content-type"] { all.set("content-type", type) }
            return HTTPClientRequest(
                method: request.method, target: url.prefix + request.target, headers: all,
                authority: url.authority)
        }
    }

    /// No call is ever sent twice.
    func call(
        _ method: String, _ path: String, _ query: [String: String] = [:], body: Bytes = []
    ) async throws -> JSON {
        let pairs: [String] = query.map { "\($0.key)=\(PercentCoding.encode($0.value))" }.sorted()
        do {
            return try await api.call(method, path + "?" + pairs.joined(separator: "&"), body: body)
        } catch let refusal as KubernetesClient.Refusal {
            var message: String = refusal.description
            if refusal.status == 404, refusal.body.path("details", "name") == nil {
                message = "\(server) does not serve \(path): it is disabled, or this is not Martlet"
            }
            if refusal.status >= 500 { throw CommandError(ChangeText.printable(message)) }
            throw Refusal(description: ChangeText.printable(message))
        } catch {
            if !hasProxy, (error as? HTTPError)?.isConnectionRefused == true {
                // Without its directory, `start` would make another cluster.
                guard let path = Hints.current.directory, !DataDirectory(path).isJoinedHost else {
                    throw CommandError("no cluster is running at \(server)")
                }
                throw CommandError(
                    "no cluster is running at \(server); start it with `martlet start`")
            }
            throw CommandError("no response from \(server): \(error)")
        }
    }
}
