import Basics
import Host
package import PluginParameters

extension RegistryRules {
    /// Joins `--registry-mirror` with a file in the format of k3s's `registries.yaml`. Whatever
    /// cannot be honoured is an error with its line. Blocking.
    package init(flags: [RegistryMirror], file: String?) throws {
        self.init()
        for flag in flags {
            guard let endpoint = RegistryEndpoint(flag) else {
                throw ConfigurationError("--registry-mirror \(flag): the URL has two schemes")
            }
            mirrors[flag.host, default: Mirrors(fallsBack: false)].endpoints.append(endpoint)
        }
        guard let file else { return }
        let field = try ConfigNode.read(file).fields("mirrors", "configs")
        for (key, node) in try field("mirrors").members() {
            // Docker Hub's other names are often listed beside docker.io, and stay apart from it.
            let registry: String = try Self.registry(key, at: node)
            let name: String = key.hasSuffix(".docker.io") && !key.contains("/") ? key : registry
            guard mirrors[name] == nil else {
                throw node.fault("\(name) already has mirrors, above or from --registry-mirror")
            }
            mirrors[name] = try Self.mirrors(node, of: name)
        }
        for (key, node) in try field("configs").members() {
            let name: String = try Self.registry(key, at: node)
            let entry: Access = try Self.access(node, to: name, folder: Files.folder(of: file))
            guard access[name] ?? entry == entry else {
                throw node.fault("\(name) has other settings above")
            }
            access[name] = entry
        }
    }

    private static func registry(_ key: String, at node: ConfigNode) throws -> String {
        if key == "*" { return key }
        guard let endpoint = RegistryEndpoint(key), ["/v1", "/v2"].contains(endpoint.path) else {
            throw node.fault("a registry is named HOST, HOST:PORT or \"*\"")
        }
        return endpoint.registry
    }

    private static func mirrors(_ node: ConfigNode, of registry: String) throws -> Mirrors {
        let field = try node.fields("endpoint", "rewrite")
        var result = Mirrors()
        for item in try field("endpoint").items() {
            guard let endpoint = RegistryEndpoint(try item.text()) else {
                throw item.fault(
                    "an endpoint is http[s]://HOST[:PORT][/PATH]; its login belongs under configs")
            }
            result.endpoints.append(endpoint)
        }
        if result.endpoints.last == RegistryEndpoint(registry) { _ = result.endpoints.popLast() }
        result.rewrites = try field("rewrite").members().map {
            try RepositoryRewrite($0.key, to: $0.value)
        }
        guard result.rewrites.isEmpty || !result.endpoints.isEmpty else {
            throw field("rewrite").fault("a rewrite needs an endpoint other than the registry")
        }
        return result
    }

    private static func access(_ node: ConfigNode, to registry: String, folder: String) throws
        -> Access
    {
        let field = try node.fields("auth", "tls")
        let tls = try field("tls").fields(
            "ca_file", "cert_file", "key_file", "insecure_skip_verify")
        func pemFile(_ key: String, holding label: String) throws -> String? {
            let given: String = try tls(key).text()
            if given.isEmpty { return nil }
            let path: String = given.hasPrefix("/") ? given : "\(folder)/\(given)"
            let content: Bytes
            do { content = try Files.read(path) } catch {
                throw tls(key).fault("cannot read the \(key): \(errnoText(error.code))")
            }
            guard content.contains(Bytes("\(label)-----".utf8)) else {
                throw tls(key).fault("the \(key) holds no \(label.lowercased()) in PEM")
            }
            return path
        }
        let pair: [String] = try [
            pemFile("cert_file", holding: "CERTIFICATE"),
            pemFile("key_file", holding: "PRIVATE KEY"),
        ].compactMap { $0 }
        if pair.count == 1 { throw field("tls").fault("cert_file and key_file need each other") }
        return Access(
            login: try login(field("auth"), to: registry),
            authorityFile: try pemFile("ca_file", holding: "CERTIFICATE"), clientFiles: pair,
            skipsVerification: try tls("insecure_skip_verify").isTrue())
    }

    private static func login(_ node: ConfigNode, to registry: String) throws -> RegistryLogin? {
        let field = try node.fields("username", "password", "auth", "identity_token")
        var login = RegistryLogin(server: registry, secret: nil)
        login.user = try field("username").text()
        login.password = try field("password").text()
        login.identityToken = try field("identity_token").text()
        if !login.user.isEmpty, field("password").isNull, login.identityToken.isEmpty {
            throw field("username").fault(
                "a username needs a password; one that begins with # or is null needs quotes")
        }
        // Unlike in Docker's files, a user name goes before `auth`.
        if login.user.isEmpty, !login.take(auth: try field("auth").text()) {
            throw field("auth").fault("auth is not USER:PASSWORD in base64")
        }
        if login.user.isEmpty, login.identityToken.isEmpty {
            if login.password.isEmpty { return nil }
            throw node.fault("a password needs a username")
        }
        guard registry != "*" else {
            throw node.fault("this login would go to any host that a pod names; name its registry")
        }
        return login
    }
}
