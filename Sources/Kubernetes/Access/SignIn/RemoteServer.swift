import Basics
import Documents
import FoundationEssentials
import HTTP
import Kubeconfigs
import NIOCore
import NIOPosix
import NIOSSL
import Streams

/// Why a token or a call was not accepted.
struct SignInFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// A URL that an administrator configured, with the means to call it.
struct RemoteServer: Sendable {
    private static let client: BackendClient = BackendClient(
        group: MultiThreadedEventLoopGroup.singleton)
    /// Callers without valid credentials cause these calls, so they must not pile up.
    private static let callsMax: Int = 256
    /// The pauses before a webhook is asked again, which are kube-apiserver's.
    private static let webhookPausesMilliseconds: [UInt64] = [500, 750, 1_125, 1_688]

    let url: String
    let host: String
    private let port: Int
    private let authority: String
    private var target: String
    private var tls: BackendTLS?
    private var token: String = ""
    private var tokenPath: String?
    private var pausesMilliseconds: [UInt64] = []
    private var calls: Locked<Int> = Locked(0)

    /// Nil unless the URL is `https`, or `http` if that is allowed.
    init?(_ text: String, authorityPEM: String?, allowsHTTP: Bool = false) {
        guard let parts = URLComponents(string: text), let written = parts.encodedHost,
            !written.isEmpty, parts.user == nil, parts.fragment == nil,
            parts.scheme == "https" || allowsHTTP && parts.scheme == "http",
            (1...65_535).contains(parts.port ?? 1)
        else { return nil }
        url = text
        host = written.filter { $0 != "[" && $0 != "]" }
        port = parts.port ?? (parts.scheme == "https" ? 443 : 80)
        authority = written + (parts.port.map { ":\($0)" } ?? "")
        target =
            (parts.path.isEmpty ? "/" : parts.percentEncodedPath)
            + (parts.percentEncodedQuery.map { "?" + $0 } ?? "")
        tls = parts.scheme == "https" ? BackendTLS(authorityPEM: authorityPEM) : nil
    }

    /// The server of a kubeconfig file's current context, or its only one.
    init(kubeconfig path: String) throws(ConfigurationError) {
        do {
            try self.init(WebhookKubeconfig(path))
        } catch {
            throw ConfigurationError("\(path): \(error)")
        }
    }

    private init(_ config: WebhookKubeconfig) throws {
        let (cluster, user) = (config.cluster.entry, config.user.entry)
        let url = try config.cluster.place["server"].requiredText()
        guard let server = RemoteServer(url, authorityPEM: nil, allowsHTTP: true) else {
            throw config.cluster.place["server"].fault("must be an https or http URL")
        }
        self = server
        pausesMilliseconds = Self.webhookPausesMilliseconds
        let written: Substring = target.prefix { $0 != "?" }
        target = ServerURL.cleaned(String(written)) + target[written.endIndex...]
        token = user.text("token") ?? ""
        tokenPath = user.path("tokenFile")
        if let tokenPath { _ = try Setting.readText(tokenPath) }
        guard tls != nil else { return }
        try config.checkTLSFields()
        let roots = try cluster.content("certificate-authority")
        try Self.check(authority: roots, config.cluster.place["certificate-authority"])
        tls = BackendTLS(
            authorityPEM: roots, serverName: cluster.text("tls-server-name"),
            certificate: try user.clientCertificate(), verifies: !cluster.skipsVerification)
    }

    static func check(authority pem: String?, _ place: Setting) throws(ConfigurationError) {
        guard let pem, (try? NIOSSLCertificate.fromPEMBytes(Bytes(pem.utf8)))?.isEmpty != false
        else { return }
        throw place.fault("holds no PEM certificate" + UserFile.remark(on: Bytes(pem.utf8)))
    }

    /// A GET, or with a body a POST. Returns the JSON of a successful response.
    func call(
        body: Bytes? = nil, headers: HTTPHeaders = ["content-type": "application/json"],
        timeoutMilliseconds: UInt64 = 30_000
    ) async throws(SignInFailure) -> JSON {
        defer { calls.withLock { $0 -= 1 } }
        let open: Int = calls.withLock { count in
            count += 1
            return count
        }
        guard open <= Self.callsMax else { throw SignInFailure("\(url): too many open calls") }
        var request = HTTPClientRequest(
            method: body == nil ? "GET" : "POST", target: target,
            headers: body == nil ? [:] : headers, authority: authority)
        request.headers.set("accept", "application/json")
        request.headers.set("user-agent", "kube-apiserver (martlet)")
        let secret: String = tokenPath.flatMap { try? Setting.readText($0) } ?? token
        if case let word = Bytes(secret.utf8).filter({ $0 > 0x20 }), !word.isEmpty {
            request.headers.set("authorization", "Bearer " + String(decoding: word, as: UTF8.self))
        }
        let response: HTTPClientResponse
        do {
            response = try await send(request, body ?? [], within: timeoutMilliseconds)
        } catch {
            throw SignInFailure("\(url): \(error)")
        }
        let json: JSON? = try? JSON.parse(response.body)
        guard (200..<300).contains(response.status) else {
            let cause: String = json?["error"]?.stringValue.map { " (\($0.prefix(100)))" } ?? ""
            throw SignInFailure("\(url): status \(response.status)\(cause)")
        }
        guard let json, json.objectValue != nil else {
            throw SignInFailure("\(url): the response is not a JSON object")
        }
        return json
    }

    /// Sends the request again after each pause, for as long as its failure may pass.
    private func send(_ request: HTTPClientRequest, _ body: Bytes, within milliseconds: UInt64)
        async throws(HTTPError) -> HTTPClientResponse
    {
        let start: MonotonicTime = .now()
        func left() -> UInt64 {
            milliseconds.saturatingSubtract(MonotonicTime.now().milliseconds(since: start))
        }
        var pauses: ArraySlice<UInt64> = pausesMilliseconds[...]
        while true {
            let result: Result<HTTPClientResponse, HTTPError>
            do throws(HTTPError) {
                result = .success(
                    try await Self.client.call(
                        request, body: body, to: .address(host: host, port: port), tls: tls,
                        timeoutMilliseconds: left(), bodyBytesMax: 1 << 20))
            } catch {
                result = .failure(error)
            }
            guard Self.mayPass(result), let pause: UInt64 = pauses.popFirst(), pause < left(),
                (try? await Task.sleep(for: .milliseconds(pause))) != nil
            else { return try result.get() }
        }
    }

    private static func mayPass(_ result: Result<HTTPClientResponse, HTTPError>) -> Bool {
        switch result {
        case .success(let response):
            response.status == 429 || response.status >= 500 && response.status != 503
        case .failure(let error): error.code == .closed || error.code == .reset
        }
    }
}
