import Basics
import Documents
import Glibc
import HTTP
import Host
import HostFiles
import Kubeconfigs
import Streams
import Supervisor

/// One context of kubectl's configuration files.
struct Kubeconfig {
    private typealias Entry = KubeconfigEntry

    let server: ServerURL
    let namespace: String?
    let contextName: String
    /// The file that defines the context.
    let contextFile: String
    /// The data directory that `martlet start` has noted in the context.
    let owner: String?
    /// The flags with which kubectl and Martlet choose this context again.
    let flags: [String]
    let cluster: KubeconfigEntry
    private let user: Entry

    /// With several files, the first to define a name wins.
    init(path: String?, context requested: String?, warns: Bool = true) throws {
        var entries: [String: Entry] = [:]
        var current: String? = requested
        let files: [String] = try path.map { [$0] } ?? Self.defaultPaths()
        for file in files {
            let parsed = KubeconfigFile(try Self.document(in: file, warns: warns), path: file)
            current = current ?? parsed.currentContext
            for section in KubeconfigFile.Section.allCases {
                for (name, entry) in parsed.entries(section) {
                    let key = section.rawValue + " " + name
                    if entries[key] == nil { entries[key] = entry }
                }
            }
        }
        guard let name: String = current else {
            throw HostError("the kubeconfig has no current context; use --context")
        }
        guard let context: Entry = entries["context " + name] else {
            throw HostError("context \"\(name)\" does not exist in the kubeconfig")
        }
        cluster = entries["cluster " + (context.text("cluster") ?? "")] ?? Entry()
        user = entries["user " + (context.text("user") ?? "")] ?? Entry()
        namespace = context.text("namespace")
        (contextName, contextFile) = (name, context.file)
        owner = KubeconfigEntries.owner(of: context.json)
        let isUsual = files.count > 1 || path == nil && context.file == Self.homePath
        let file = Files.resolved(context.file) ?? context.file
        // A file that the caller has named chooses its current context by itself.
        let needsName: Bool = path == nil || requested != nil
        flags = (isUsual ? [] : ["--kubeconfig", file]) + (needsName ? ["--context", name] : [])
        guard let url: String = cluster.text("server") else {
            throw HostError("context \"\(name)\" names no cluster with a server")
        }
        let usesTLS: Bool = [
            cluster.has("certificate-authority"), cluster.skipsVerification,
            user.has("client-certificate"),
        ].contains(true)
        guard let parsed = ServerURL(url, defaultScheme: usesTLS ? "https" : "http"),
            ["http", "https"].contains(parsed.scheme)
        else { throw HostError("kubeconfig: the server \(url) is not an http or https URL") }
        server = parsed
    }

    /// A file as kubectl reads it.
    static func document(in file: String, warns: Bool = false) throws(HostError) -> JSON {
        let bytes = try Files.load(file)
        do {
            let (json, dropped) = try ConfigDocument.parseLeniently(bytes)
            if warns, let dropped { say("warning: \(file): \(dropped)", to: STDERR_FILENO) }
            return json
        } catch {
            throw HostError("\(file): \(error)")
        }
    }

    /// Whether both have the same server and the same CA.
    func namesSameCluster(as other: Kubeconfig) -> Bool {
        ["server", "certificate-authority-data"].allSatisfy {
            cluster.text($0) != nil && cluster.text($0) == other.cluster.text($0)
        }
    }

    static var homePath: String { (variable("HOME") ?? "") + "/.kube/config" }

    static func variable(_ name: String) -> String? {
        guard let value = unsafe getenv(name) else { return nil }
        let text = unsafe String(cString: value)
        return text.isEmpty ? nil : text
    }

    private static func defaultPaths() throws -> [String] {
        func mayExist(_ path: String) -> Bool { Files.exists(path) || Files.isHidden(path) }
        if let list: String = variable("KUBECONFIG") {
            let paths: [String] = list.split(separator: ":").map(String.init).filter(mayExist)
            guard !paths.isEmpty else { throw HostError("KUBECONFIG: there is no file \(list)") }
            return paths
        }
        guard mayExist(homePath) else {
            throw HostError(
                "no kubeconfig found; run `martlet start NAME`, or set KUBECONFIG to a cluster's")
        }
        return [homePath]
    }

    /// From `proxy-url`, or else from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`.
    func proxy() throws -> ForwardProxy? {
        func either(_ name: String) -> String? {
            Self.variable(name.uppercased()) ?? Self.variable(name)
        }
        let name: String = server.scheme + "_proxy"
        let isExempt: Bool = ForwardProxy.isExempt(server, by: either("no_proxy") ?? "")
        let own: String? = cluster.text("proxy-url")
        guard let text: String = own ?? (isExempt ? nil : either(name)) else { return nil }
        guard let proxy = ServerURL(text, defaultScheme: "http").flatMap({ ForwardProxy($0) })
        else {
            let source: String = own == nil ? name.uppercased() : "kubeconfig: proxy-url"
            throw HostError("\(source) is not an http or socks5 URL")
        }
        return proxy
    }

    /// Whom the user acts as.
    var impersonation: HTTPHeaders {
        var headers: HTTPHeaders = [:]
        if let name: String = user.text("as") { headers.set("impersonate-user", name) }
        if let uid: String = user.text("as-uid") { headers.set("impersonate-uid", uid) }
        for group in user.json["as-groups"]?.elements ?? [] {
            headers.add("impersonate-group", group.stringValue ?? "")
        }
        for extra in user.json["as-user-extra"]?.objectValue ?? JSONObject() {
            let name: String = "impersonate-extra-" + PercentCoding.encode(extra.key).lowercased()
            for value in extra.value.elements { headers.add(name, value.stringValue ?? "") }
        }
        return headers
    }

    /// A given token replaces the user's own credentials. Without TLS, none are sent.
    func credentials(
        token given: String?
    ) async throws -> (tls: BackendTLS?, authorization: String?) {
        guard server.scheme == "https" else { return (nil, nil) }
        let authority: String? = try cluster.content("certificate-authority")
        var authorization: String? = try given.map { "Bearer " + $0 } ?? storedAuthorization()
        var certificate = given == nil ? try user.clientCertificate() : nil
        if authorization == nil, certificate == nil, let json: JSON = user.json["exec"],
            !json.isNull
        {
            let plugin = CredentialPlugin(json: json, folder: user.folder)
            let status = Entry(json: try await plugin.run(for: cluster.json, authority: authority))
            authorization = status.text("token").map { "Bearer " + $0 }
            if let chain = status.text("clientCertificateData"),
                let key = status.text("clientKeyData")
            {
                certificate = TLSCertificate(chainPEM: chain, keyPEM: key)
            }
        }
        let tls = BackendTLS(
            authorityPEM: authority, serverName: cluster.text("tls-server-name"),
            certificate: certificate, verifies: authority != nil || !cluster.skipsVerification)
        return (tls, authorization)
    }

    private func storedAuthorization() throws -> String? {
        if let token: String = try user.content("tokenFile") ?? user.text("token") {
            return "Bearer " + token.filter { !$0.isWhitespace }
        }
        if let name: String = user.text("username") {
            return "Basic " + Base64.encode("\(name):\(user.text("password") ?? "")".utf8)
        }
        guard let provider: JSON = user.json["auth-provider"], !provider.isNull else { return nil }
        guard let token: String = provider.path("config", "id-token")?.stringValue else {
            throw HostError("kubeconfig: the auth-provider has no id-token; run kubectl first")
        }
        return "Bearer " + token
    }
}
