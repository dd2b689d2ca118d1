import Basics
import Documents
import Host

/// A program that gives logins for registries, by the kubelet's protocol.
package struct CredentialProvider: Sendable, Hashable {
    struct Answer: Sendable {
        let logins: [RegistryLogin]
        /// One of `CredentialProvider.cacheKeys`.
        let cacheKey: String
        let lifetime: Duration
    }

    private static let versions: [String] = ["v1", "v1beta1", "v1alpha1"]

    let name: String
    let patterns: [ImagePattern]
    private let apiVersion: String
    private let lifetime: Duration
    /// For `sh`, which reads it from its input, so that no command line shows the variables.
    private let script: String

    /// Reads a CredentialProviderConfig, or a folder of them. Whatever cannot be honoured is an
    /// error with its line. Blocking.
    package static func read(_ path: String, programs: String) throws -> [CredentialProvider] {
        var files: [String] = [path]
        if Files.isDirectory(path) {
            files = try Files.entries(path).filter(UserFile.isManifest).map { "\(path)/\($0)" }
        }
        var all: [CredentialProvider] = []
        for file in files.sorted() {
            let field = try ConfigNode.read(file).fields("apiVersion", "kind", "providers")
            guard try field("kind").text() == "CredentialProviderConfig" else {
                throw field("kind").fault("kind must be CredentialProviderConfig")
            }
            _ = try version(field("apiVersion"), of: "kubelet.config.k8s.io")
            for item in try field("providers").items() {
                let provider = try CredentialProvider(item, programs: programs)
                guard !all.contains(where: { $0.name == provider.name }) else {
                    throw item.fault("there is another provider named \(provider.name)")
                }
                all.append(provider)
            }
        }
        guard !all.isEmpty else { throw ConfigurationError("\(path) names no provider") }
        return all
    }

    private init(_ node: ConfigNode, programs: String) throws {
        let field = try node.fields(
            "name", "apiVersion", "matchImages", "defaultCacheDuration", "args", "env")
        name = try field("name").text()
        let program: String = "\(programs)/\(name)"
        guard !name.contains("/"), !Files.isDirectory(program), HostProgram.find(program) != nil
        else { throw field("name").fault("\(programs) has no program named \"\(name)\"") }
        apiVersion = try Self.version(field("apiVersion"), of: "credentialprovider.kubelet.k8s.io")
        patterns = try field("matchImages").items().map { ImagePattern(try $0.text()) }
        if patterns.isEmpty { throw field("matchImages").fault("matchImages lists no images") }
        let duration: ConfigNode = field("defaultCacheDuration")
        guard let lifetime = Duration(parsing: try duration.text()), lifetime >= .zero else {
            throw duration.fault("defaultCacheDuration must be a duration such as 12h")
        }
        self.lifetime = lifetime
        let exports: [String] = try field("env").items().map { item in
            let variable = try item.fields("name", "value")
            guard let word = try variable("name").text().wholeMatch(of: /[A-Za-z_][A-Za-z0-9_]*/)
            else { throw item.fault("a variable's name consists of letters, digits and _") }
            return "export \(word.0)=\(Self.quoted(try variable("value").text()))\n"
        }
        let words: [String] = try [program] + field("args").items().map { try $0.text() }
        script = exports.joined() + "exec " + words.map(Self.quoted).joined(separator: " ")
    }

    /// Under what an answer for the image may be cached, the most specific first.
    static func cacheKeys(of image: ImageReference) -> [(type: String, key: String)] {
        [("Image", image.name), ("Registry", image.registry), ("Global", "")]
    }

    /// Runs the program. No error quotes its output, which may hold a password.
    func ask(for image: ImageReference) async throws -> Answer {
        let request: JSON = [
            "apiVersion": .string(apiVersion), "kind": "CredentialProviderRequest",
            "image": .string(image.name),
        ]
        let result: HostProgram.Result = try await HostProgram.run(
            "sh", [], input: Bytes("\(script) <<'END'\n\(request)\nEND\n".utf8))
        guard result.status == 0 else {
            throw ConfigurationError("it exited with code \(result.status)")
        }
        guard let json = try? JSON.parse(result.output), json["apiVersion"] == .string(apiVersion),
            json["kind"] == "CredentialProviderResponse"
        else { throw ConfigurationError("it gave no CredentialProviderResponse of \(apiVersion)") }
        func invalid(_ field: String) -> ConfigurationError {
            ConfigurationError("its response has no valid \(field)")
        }
        let type: String? = json["cacheKeyType"]?.stringValue
        guard let key: String = Self.cacheKeys(of: image).first(where: { $0.type == type })?.key
        else { throw invalid("cacheKeyType") }
        let given: JSON = json["cacheDuration"] ?? .null
        let parsed: Duration? = given.stringValue.flatMap { Duration(parsing: $0) }
        guard given.isNull || parsed != nil else { throw invalid("cacheDuration") }
        let servers: JSON = json["auth"] ?? .null
        guard servers.isNull || servers.objectValue != nil else { throw invalid("auth") }
        var logins: [RegistryLogin] = []
        for server in servers.objectValue ?? JSONObject() {
            let (login, problem) = RegistryLogin.read(server.value, for: server.key, secret: nil)
            guard problem == nil else { throw invalid("auth") }
            logins.append(login)
        }
        return Answer(logins: logins, cacheKey: key, lifetime: parsed ?? lifetime)
    }

    private static func version(_ node: ConfigNode, of group: String) throws -> String {
        let text: String = try node.text()
        guard versions.contains(where: { text == "\(group)/\($0)" }) else {
            throw node.fault("apiVersion must be \(group)/v1")
        }
        return text
    }

    private static func quoted(_ word: String) -> String {
        "'" + word.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}
