import Basics
import Host
import PluginParameters
import PodRuntime
import Testing

@Suite final class RegistryRulesTests {
    private let path: String = "/tmp/martlet-registries-\(UInt64.random(in: .min ... .max))"

    deinit { Files.remove(path) }

    private func rules(_ text: String, flags: [String] = []) throws -> RegistryRules {
        try Files.write(Bytes(text.utf8), to: path)
        return try RegistryRules(flags: flags.compactMap(RegistryMirror.init), file: path)
    }

    private func attempts(_ rules: RegistryRules, _ name: String) throws -> [RegistryRules.Attempt]
    {
        try rules.attempts(for: #require(ImageReference(name)), login: nil)
    }

    @Test func `A file's mirrors fall back to the registry, and the flag's do not`() throws {
        let text: String = """
            mirrors: {"*": {endpoint: [m.test/cache/, "localhost:5000"]}}
            configs: {"*": {tls: {insecure_skip_verify: yes, ca_file: }}, m.test: }
            """
        let files = try rules(text, flags: ["a.test=http://b.test/x"]).hostFiles
        #expect(
            files["a.test"] == "server = \"http://b.test/x/v2\"\noverride_path = true\n[host]\n")
        let expected: String = """
            skip_verify = true
            [host."https://m.test/cache"]
            override_path = true
            [host."http://localhost:5000/v2"]
            override_path = true

            """
        #expect(files["_default"] == expected)
    }

    @Test func `A token as the user name may have an empty password in quotes`() throws {
        let text = "configs: {docker.io: {auth: {username: token, password: ''}}}"
        let found = try attempts(rules(text), "nginx")
        #expect(found.map(\.login?.user) == ["token"] && found.map(\.login?.password) == [""])
    }

    @Test(arguments: ["0123", "yes", "1e3", "1.10", "a#b"])
    func `A password stays as it was typed`(word: String) throws {
        let text: String = """
            \u{feff}configs:\r
              a.test: &same {auth: {username: u, password: \(word)}}\r
              https://index.docker.io/v2: {<<: *same}
            """
        let found = try attempts(rules(text), "nginx")
        #expect(found.map(\.login?.password) == [word])
        #expect(found.map(\.audience) == ["https://registry-1.docker.io/v2"])
    }

    @Test(arguments: [
        ["^library/(.*)", "hub/$1", "hub/web"], ["(.*)", "p/${1}x", "p/library/webx"],
        ["^(?:x)?([(l])\\w+/(?P<n>.*)", "$n/$1", "web/l"], ["^", "p/", "p/library/web"],
        ["b", "c", "licrary/wec"], ["^other/", "x", "library/web"],
    ])
    func `A rewrite applies to mirrors alone`(row: [String]) throws {
        let text = "mirrors: {docker.io: {endpoint: [m.test], rewrite: {'\(row[0])': '\(row[1])'}}}"
        let found = try attempts(rules(text), "web:1")
        #expect(found.map(\.image.repository) == [row[2], "library/web"])
        #expect(found.map { RegistryRules.isAlias($0.image.description) } == [true, false])
    }

    @Test(arguments: [
        "mirror: {}", "mirrors: {a.test: {endpoint: m.test}}", "mirrors: {../x: }",
        "mirrors: {a.test: {endpoint: ['https://u:hush@m.test']}}", "mirrors: {flag.test: }",
        "mirrors: {a.test: {endpoint: ['ftp://m.test']}}", "mirrors: {a.test: {rewrite: {a: b}}}",
        "mirrors: {a.test: {endpoint: [m.test], rewrite: {'(': b}}}",
        "mirrors: {a.test: {endpoint: [m.test], rewrite: {'(a)': $1x}}}",
        "configs: {a.test: {auth: {username: u, password: a,hush}}}",
        "configs: {a.test: {auth: {username: u, password: !hush }}}",
        "configs: {a.test: {auth: {username: u, password: *hush }}}",
        "configs: {a.test: {auth: {auth: hush}}}", "configs: {a.test: {auth: {password: hush}}}",
        "configs: {'*': {auth: {username: u, password: hush}}}", "configs: {a.test: , a.test: }",
        "configs: {a.test: {auth: {username: hush}}}",
        "configs: {a.test: {auth: {username: u, password: #hush\n }}}",
        "configs: {a.test: {tls: {ca_file: hush}}}",
        "configs: {a.test: {tls: {ca_file: /dev/null}}}",
    ])
    func `An error has its line and no password`(text: String) throws {
        let error = try #require(throws: ConfigurationError.self) {
            try self.rules("# first\n" + text, flags: ["flag.test=http://m.test"])
        }
        #expect(error.description.hasPrefix("\(path): line 2: "))
        #expect(!error.description.contains("hush"))
    }

    @Test(arguments: 0...3)
    func `Each host is reached in its turn, with its own login alone`(stalls: Int) throws {
        for seed in UInt64(0)..<100 {
            var random = SeededRandom(seed: seed)
            let mirrors = ["a.test", "b.test", "c.test"].shuffled(using: &random)
                .prefix(random.below(4))
            let hosts: [String] = mirrors + ["r.test"]
            let guarded: [String] = hosts.filter { _ in random.chance(1, in: 2) }
            let key: String = random.chance(1, in: 2) ? "r.test" : "'*'"
            var rules: RegistryRules = try rules(
                "mirrors: {\(key): {endpoint: \(Array(mirrors))}}\nconfigs:\n"
                    + guarded.map { "  \($0): {auth: {username: \($0), password: p}}\n" }.joined())
            if stalls > 0 { rules.rotations["r.test"] = stalls }
            let files: [String: String] = rules.hostFiles
            var reached: [String] = []
            for attempt in try attempts(rules, "r.test/web") {
                let file: String = try #require(files[attempt.image.registry] ?? files["_default"])
                let named: [String] = file.matches(of: /\w\.test/).map { String($0.0) }
                let server = named.prefix(file.hasPrefix("server") ? 1 : 0)
                for host in named.dropFirst(server.count) + [server.first ?? "r.test"] {
                    let isSent: Bool = attempt.audience?.contains(host) != false
                    let user: String? = isSent ? attempt.login?.user : nil
                    #expect(user == (guarded.contains(host) ? host : nil), "seed \(seed)")
                    reached.append(host)
                }
            }
            let expected = hosts.indices.map { hosts[($0 + stalls) % hosts.count] }
            #expect(reached == expected, "seed \(seed)")
        }
    }
}
