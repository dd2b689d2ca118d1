import ArgumentParser
import Basics
import Documents
import HTTP
import Host
import NIOCore
import NIOPosix
import Settings
import Streams
import Supervisor

/// The flags with which kubectl finds a cluster.
struct APIConnectionOptions: ParsableArguments {
    @Option(help: "Kubeconfig file (default: $KUBECONFIG, ~/.kube/config or .martlet/kubeconfig).")
    var kubeconfig: String?

    @Option(help: "Context of the kubeconfig.")
    var context: String?

    @Option(name: [.customShort("n", allowingJoined: true), .long], help: "Namespace.")
    var namespace: String?

    @Option(help: "Bearer token to use instead of the kubeconfig's user.")
    var token: String?

    @Option(name: .customLong("as"), help: ArgumentHelp("User to impersonate.", valueName: "user"))
    var asUser: String?

    @Option(help: "Group to impersonate; repeatable.")
    var asGroup: [String] = []
}

/// A client of the Kubernetes API port.
struct APIConnection: Sendable {
    /// The server rejected the request, so it had no effect.
    struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    private static let timeoutMilliseconds: UInt64 = 120_000

    /// From the flag or the context.
    let namespace: String?
    private let url: ServerURL
    private let client: BackendClient
    private let backend: Backend
    private let tls: BackendTLS?
    private var headers: HTTPHeaders

    /// Without a trailing slash.
    var server: String { "\(url.scheme)://\(url.authority)\(url.prefix)" }

    init(_ options: APIConnectionOptions) async throws {
        let config = try Kubeconfig(path: options.kubeconfig, context: options.context)
        let url: ServerURL = config.server
        let group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
        self.url = url
        namespace = options.namespace ?? config.namespace
        if let proxy: ForwardProxy = try config.proxy() {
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
        tls = credentials.tls
        headers = options.token == nil ? config.impersonation : [:]
        if let value: String = credentials.authorization { headers.set("authorization", value) }
        headers.set("user-agent", "martlet/" + MartletVersion.text)
        if let user: String = options.asUser { headers.set("impersonate-user", user) }
        if !options.asGroup.isEmpty { headers.remove("impersonate-group") }
        for group in options.asGroup { headers.add("impersonate-group", group) }
    }

    /// Each call has its own connection, so none is ever sent twice.
    func call(
        _ method: String, _ path: String, _ query: [String: String] = [:], body: Bytes = []
    ) async throws -> JSON {
        let pairs: [String] = query.map { "\($0.key)=\(PercentCoding.encode($0.value))" }.sorted()
        let request = HTTPClientRequest(
            method: method, target: url.prefix + path + "?" + pairs.joined(separator: "&"),
            headers: headers, authority: url.authority)
        let response: HTTPClientResponse
        do {
            response = try await withTimeout(milliseconds: Self.timeoutMilliseconds) {
                let answer: BackendResponse = try await client.open(
                    request, body: body, to: backend, tls: tls)
                defer { answer.body.close() }
                return try await answer.collect(bytesMax: 1 << 30)
            }
        } catch {
            if case .address = backend, "\(error)".lowercased().contains("connection refused") {
                throw CommandError(
                    "no cluster is running at \(server); start it with `martlet start`")
            }
            throw CommandError("no response from \(server): \(error)")
        }
        let json: JSON? = try? JSON.parse(response.body)
        if response.status < 300, let json { return json }
        var message: String = json?["message"]?.stringValue ?? "HTTP status \(response.status)"
        if response.status == 404, json?.path("details", "name") == nil {
            message = "\(server) does not serve \(path): it is disabled, or this is not Martlet"
        }
        if response.status >= 500 { throw CommandError(ChangeText.printable(message)) }
        throw Refusal(description: ChangeText.printable(message))
    }
}
