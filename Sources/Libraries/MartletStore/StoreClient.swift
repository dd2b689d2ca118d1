import Basics
import HTTP
import NIOCore
import NIOPosix
import RemoteStore
package import Store

/// A connection to a running Martlet store, or to etcd.
///
/// It talks to one endpoint at a time, and moves to another when that one fails. Watches resume
/// there by themselves.
public final class StoreClient: KeyValueStore, StoreBackend {
    public enum Security: Sendable {
        /// PEM texts. Leave out the certificate and its key if the servers ask for none.
        case tls(authority: String, certificate: String? = nil, key: String? = nil)
        case plaintext
    }

    private struct State {
        var remote: RemoteStore?
        /// Finds the revision at which the newest watch begins. Later requests wait for it, so
        /// that the watch sees their writes.
        var question: Task<Int64, any Error>?
    }

    /// How long a read whose server goes away is asked of the others.
    private static let patienceMilliseconds: UInt64 = 3_000

    private let state: Locked<State>
    /// The channel, if it has several endpoints.
    private let choice: GRPCChannel?

    init(_ remote: RemoteStore, choice: GRPCChannel? = nil) {
        (state, self.choice) = (Locked(State(remote: remote)), choice)
    }

    deinit { close() }

    public var handle: StoreHandle { StoreHandle(self) }

    /// Returns once one of the endpoints has answered, which it does without a quorum too.
    ///
    /// - Parameter endpoints: each is `HOST:PORT`, or a client URL such as `https://HOST:PORT`.
    public static func connect(
        _ endpoints: [String], security: Security
    ) async throws(EmbeddedStoreError) -> StoreClient {
        let tls: TLSClientOptions? = try options(security)
        let addresses = try endpoints.map { text throws(EmbeddedStoreError) in
            try endpoint(text, scheme: tls == nil ? "http://" : "https://")
        }
        guard !addresses.isEmpty else {
            throw EmbeddedStoreError(.invalidArgument, "a client needs an endpoint")
        }
        let channel = GRPCChannel(
            endpoints: addresses, tls: tls, group: MultiThreadedEventLoopGroup.singleton)
        let remote = RemoteStore(channel: channel, patienceMilliseconds: patienceMilliseconds)
        let client = StoreClient(remote, choice: addresses.count > 1 ? channel : nil)
        remote.use(try await client.handle.perform { _ in try await remote.version() })
        return client
    }

    /// Ends all requests and watches with `closed`.
    public func close() { state.withLock { $0.remote.take() }?.close() }

    package func store() throws(EmbeddedStoreError) -> any Store {
        guard let remote: RemoteStore = state.withLock({ $0.remote }) else { throw .closed }
        return remote
    }

    package func storeForRequest() async throws(EmbeddedStoreError) -> any Store {
        _ = await state.withLock { $0.question }?.result
        return try store()
    }

    package func departure() async -> @Sendable () -> Void {
        let connection: HTTPClientConnection? = await choice?.currentConnection()
        return { connection?.close() }
    }

    package func watchStart() throws(EmbeddedStoreError) -> WatchStart {
        let remote: any Store = try store()
        return state.withLock { state in
            let question: Task<Int64, any Error> = Task { [earlier = state.question] in
                async let revision: Int64 = remote.range(.revisionOnly).revision
                _ = await earlier?.result
                return try await revision
            }
            state.question = question
            return .asked(question)
        }
    }

    private static func options(
        _ security: Security
    ) throws(EmbeddedStoreError) -> TLSClientOptions? {
        switch security {
        case .plaintext: return nil
        case .tls(let authority, nil, nil): return TLSClientOptions(authorityPEM: authority)
        case .tls(let authority, let certificate?, let key?):
            let own = TLSCertificate(chainPEM: certificate, keyPEM: key)
            return TLSClientOptions(authorityPEM: authority, certificate: own)
        case .tls:
            throw EmbeddedStoreError(.invalidArgument, "give a certificate together with its key")
        }
    }

    private static func endpoint(
        _ text: String, scheme: String
    ) throws(EmbeddedStoreError) -> GRPCChannel.Endpoint {
        let address: Substring = text.trimmingPrefix(scheme)
        guard !address.contains("/"), let (host, port) = hostAndPort(address) else {
            throw EmbeddedStoreError(
                .invalidArgument,
                "with this security, the endpoint \"\(text)\" must be HOST:PORT or"
                    + " \(scheme)HOST:PORT")
        }
        let isBracketed: Bool = host.hasPrefix("[") && host.hasSuffix("]")
        return GRPCChannel.Endpoint(
            host: isBracketed ? String(host.dropFirst().dropLast()) : host, port: port)
    }
}

/// Nil unless the text is `HOST:PORT`.
func hostAndPort(_ text: some StringProtocol) -> (host: String, port: Int)? {
    guard let colon = text.lastIndex(of: ":"), colon != text.startIndex,
        let port = UInt16(text[colon...].dropFirst()), port != 0
    else { return nil }
    return (String(text[..<colon]), Int(port))
}
