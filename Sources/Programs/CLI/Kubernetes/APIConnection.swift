import ArgumentParser
import Basics
import Documents
import HTTP
import Host
import NIOCore
import NIOPosix
import Settings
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
struct APIConnection {
    /// The server rejected the request, so it had no effect.
    struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    private static let timeoutSeconds: Int64 = 120

    let server: String
    /// From the flag or the context.
    let namespace: String?
    private let address: (host: String, port: Int)
    private let tls: TLSClientOptions
    private var headers: HTTPHeaders

    init(_ options: APIConnectionOptions) async throws {
        let config = try Kubeconfig(path: options.kubeconfig, context: options.context)
        server = config.server
        namespace = options.namespace ?? config.namespace
        address = try config.address()
        (tls, headers) = try await config.credentials(token: options.token)
        headers.set("user-agent", "martlet/" + MartletVersion.text)
        if let user: String = options.asUser { headers.set("impersonate-user", user) }
        for group in options.asGroup { headers.add("impersonate-group", group) }
    }

    /// Each call has its own connection, because a prompt may lie between two calls.
    func call(
        _ method: String, _ path: String, _ query: [String: String] = [:], body: Bytes = []
    ) async throws -> JSON {
        let pairs: [String] = query.map { "\($0.key)=\(PercentCoding.encode($0.value))" }.sorted()
        let request = HTTPClientRequest(
            method: method, target: path + "?" + pairs.joined(separator: "&"), headers: headers)
        let response: HTTPClientResponse
        do {
            let connection = try await HTTPClientConnection.connect(
                host: address.host, port: address.port, tls: tls,
                group: MultiThreadedEventLoopGroup.singleton)
            let timer = connection.eventLoop.scheduleTask(in: .seconds(Self.timeoutSeconds)) {
                connection.close()
            }
            defer {
                timer.cancel()
                connection.close()
            }
            response = try await connection.request(request, body: body, bodyBytesMax: 1 << 30)
        } catch {
            if "\(error)".lowercased().contains("connection refused") {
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
