import Basics
import CLI
import Configuration
import HostFiles
import Logging
import TestSupport
import Testing

struct HostSourcesTests {
    private let folder = TemporaryDirectory()
    private var home: DataDirectory { DataDirectory(folder.path + "/home") }

    private func resolve(_ words: [String]) throws -> HostConfiguration {
        let installation = Installation(
            directory: home.path, packagedConfig: folder.path + "/config.yaml")
        return try #require(try Invocation(words, on: installation).configuration())
    }

    private func join(as role: HostRole) throws {
        try folder.makeDirectory("home")
        let address = try #require(IPAddress("192.0.2.1"))
        try home.updateSettings {
            $0.member = HostSettings(HostIdentity(name: "a", role: role, address: address))
        }
    }

    @Test func theFlagsAndTheInstallationDecideTheRole() throws {
        #expect(try !resolve(["server"]).facts.runsJoinedHost)
        #expect(throws: FlagError.self) { try resolve(["agent"]) }
        try join(as: .server)
        #expect(try resolve(["server"]).facts.runsJoinedHost)
        #expect(try !resolve(["server", "--name=a"]).facts.runsJoinedHost)
        #expect(try !resolve(["server", "--data-dir", folder.path]).facts.runsJoinedHost)
    }

    @Test(arguments: HostRole.allCases)
    func theHostStartsWithItsSettings(role: HostRole) throws {
        try join(as: role)
        func host(_ words: [String]) throws -> HostSpecification {
            try resolve([role.rawValue] + words).specification
        }
        #expect(try host([]).directory == home)
        try folder.write("config.yaml", Bytes("disable: dns".utf8))
        #expect(try host([]).kubernetes.disabled == [.dns])

        let join = ["--server", "https://192.0.2.2", "--token", "secret"]
        let first = try host(join + ["--disable", "ingress", "--log-level", "error"])
        try home.updateSettings { $0.settings = first.remembered }
        #expect(
            try host(["--log-level=info"]).remembered.flags == [
                "--log-level=info", "--disable=ingress",
            ])
        try folder.write("other.yaml", Bytes("server: https://192.0.2.2".utf8))
        let config = "--config=\(folder.path)/other.yaml"
        for words in [join, join + ["--rejoin"], ["--data-dir=\(home.path)"], [config]] {
            #expect(try host(words).kubernetes.disabled == [.ingress], "\(words)")
        }
        #expect(try host(["--forget=disable"]).kubernetes.disabled == [])
    }

    @Test func aProcessThatIsStartedByHandHasItsHostsSettings() throws {
        try folder.makeDirectory("home")
        try home.updateSettings {
            $0.settings = RememberedFlags(flags: ["--audit-log-path=/log", "--log-level=error"])
        }
        let host = try resolve([
            "server", "--data-dir", home.path, "--replica=4", "--log-level=info",
        ])
        #expect(host.specification.kubernetes.access.auditLogPath == "/log")
        #expect(host.specification.kubernetes.log.level == .info)
    }
}
