import Basics
import Documents
public import Objects
import Views

/// Docker's `config.json`, read as Go reads it. No report holds a password.
extension RegistryLogin {
    /// Each report of a fault costs a search of the text, and all must fit into one event.
    private static let reportsMax: Int = 6
    private static let helperKeys: [String] = ["credsstore", "credhelpers"]
    private static let secretFields: [String] = [
        "auth", "password", "identitytoken", "registrytoken",
    ]

    /// The logins of a pull Secret; nil if it holds no Docker configuration. Whatever cannot be
    /// used is reported, and does not affect the other entries.
    public static func entries(of secret: Object, report: (String) -> Void = { _ in })
        -> [RegistryLogin]?
    {
        let data: [String: String] = CoreV1.Secret(secret).data
        let files: [Bytes] = [".dockerconfigjson", ".dockercfg"].compactMap { key in
            data[key].flatMap { try? Base64.decode($0).get() }
        }
        if files.isEmpty { report("it has no valid .dockerconfigjson") }
        var found: [RegistryLogin]?
        for bytes in files {
            guard let more = entries(inFile: bytes, secret: secret.uid, report: report) else {
                continue
            }
            found = (found ?? []) + more
        }
        return found
    }

    static func entries(inFile bytes: Bytes, secret: String?, report: (String) -> Void)
        -> [RegistryLogin]?
    {
        let text: Bytes = UserFile.utf8(bytes)
        func line(at offset: Int) -> Int { text.prefix(max(0, offset)).count { $0 == 0x0a } + 1 }
        var faults: Int = 0
        func fault(_ key: String, _ reason: String) {
            faults += 1
            if faults > reportsMax { return }
            let offset: Int? = text.firstRange(of: Bytes("\"\(key)\"".utf8))?.lowerBound
            report((offset.map { "line \(line(at: $0)): " } ?? "") + reason)
        }
        let json: JSON
        do { json = try JSON.parse(text) } catch {
            report("line \(line(at: error.offset)): it is not JSON")
            return nil
        }
        defer { if faults > reportsMax { report("\(faults - reportsMax) more cannot be used") } }
        let auths: JSON? = member("auths", of: json)
        var hasHelper: Bool = false
        for (key, value) in json.objectValue?.members.map({ ($0.key, $0.value) }) ?? [] {
            if helperKeys.contains(key.lowercased()) {
                if value == "" || value == [:] || value.isNull { continue }
                hasHelper = true
                fault(key, "\(key) is not supported; only the logins under auths are used")
            } else if auths != nil, key.lowercased() != "auths", holdsSecret(value) {
                fault(key, "\(shown(key)) is not used, because it is outside of auths")
            }
        }
        // Without `auths`, it is the older format of `.dockercfg`.
        guard let servers: JSONObject = (auths ?? json).objectValue else {
            fault("auths", "it has no object with logins")
            return nil
        }
        var logins: [RegistryLogin] = []
        for server in servers where !(helperKeys + ["auths"]).contains(server.key.lowercased()) {
            var (login, problem) = read(server.value, for: server.key, secret: secret)
            // A helper leaves an empty entry for each of its registries.
            if problem == nil, hasHelper, login.user.isEmpty, !holdsSecret(server.value) {
                continue
            }
            problem = problem ?? login.obstacle(in: server.value)
            if let problem { fault(server.key, "\(shown(server.key)) has \(problem)") }
            guard login.pattern.isPossible else { continue }
            // One request carries a password or a token, so an entry with both is two logins.
            let hasToken: Bool = !login.identityToken.isEmpty
            if !login.user.isEmpty, !login.password.isEmpty || (problem == nil && !hasToken) {
                logins.append(login)
            }
            login.password = ""
            if hasToken { logins.append(login) }
        }
        return logins
    }

    /// One entry of `auths`, and what is wrong with its form.
    static func read(_ entry: JSON, for server: String, secret: String?)
        -> (login: RegistryLogin, problem: String?)
    {
        var problem: String?
        if entry.objectValue == nil, !entry.isNull { problem = "no object" }
        func field(_ name: String) -> String {
            guard let value: JSON = member(name, of: entry) else { return "" }
            if value.stringValue == nil { problem = "a \(name) that is not a string" }
            return value.stringValue ?? ""
        }
        var login = RegistryLogin(server: server, secret: secret)
        (login.user, login.password) = (field("username"), field("password"))
        login.identityToken = field("identitytoken")
        if !login.take(auth: field("auth")) {
            problem = "an auth that is not USER:PASSWORD in base64"
        }
        return (login, problem)
    }

    /// What a well-formed entry has that would never reach a registry.
    private func obstacle(in entry: JSON) -> String? {
        if !pattern.isPossible { return "a name that no image matches; write HOST[:PORT][/PATH]" }
        if let token: JSON = Self.member("registrytoken", of: entry), token != "" {
            return "a registrytoken, which is not supported; give a password or an identitytoken"
        }
        guard user.isEmpty else { return nil }
        if !password.isEmpty { return "a password without a username" }
        return identityToken.isEmpty ? "no auth, username or identitytoken" : nil
    }

    private static func holdsSecret(_ entry: JSON) -> Bool {
        secretFields.contains { name in member(name, of: entry).map { $0 != "" } == true }
    }

    /// A URL may have a password before its host, and a token in its query.
    private static func shown(_ server: String) -> String {
        let name: Substring = server.split(separator: "@").last ?? "\"\""
        return String(name.prefix { $0 != "?" }.prefix(100))
    }

    /// Go ignores the case of a key, skips null, and lets the last one win.
    private static func member(_ name: String, of json: JSON) -> JSON? {
        json.objectValue?.members.last { $0.key.lowercased() == name && !$0.value.isNull }?.value
    }
}
