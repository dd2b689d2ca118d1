import Basics
import CLI
import Configuration
import HostFiles
import TestSupport
import Testing

struct BareCommandTests {
    private let folder = TemporaryDirectory()
    private var bare: BareCommand {
        BareCommand(
            home: folder.path + "/home", workingDirectory: folder.path,
            packagedConfig: folder.path + "/config.yaml")
    }

    private func add(_ directory: String, _ file: String) throws {
        try folder.makeDirectory(directory)
        try folder.write("\(directory)/\(file)", [])
    }

    @Test func onlyAJoinedHostIsMeant() throws {
        #expect(!bare.meansAgent && !bare.meansServer(etcdFlags: [], environment: [:]))
        try add("home", "host.json")
        #expect(bare.meansAgent && bare.meansServer(etcdFlags: [], environment: ["HOME": "/"]))
    }

    @Test(arguments: HostRole.allCases)
    func theHostStartsWithItsSettings(role: HostRole) throws {
        let (home, name) = (DataDirectory(folder.path + "/home"), role.rawValue)
        try folder.makeDirectory("home")
        let address = try #require(IPAddress("192.0.2.1"))
        try HostSettings(HostIdentity(name: "a", role: role, address: address)).write(to: home)
        let place = "--data-dir=\(home.path)"
        func host(_ words: [String]) throws -> HostSpecification? {
            try Invocation([name] + words, bare: bare).configuration()?.specification
        }
        #expect(try host([])?.directory == home)
        try folder.write("config.yaml", Bytes("disable: dns".utf8))
        #expect(try host([])?.kubernetes.disabled == [.dns])

        let join = ["--server", "https://192.0.2.2", "--token", "secret"]
        try host(join + ["--disable", "ingress", "--log-level", "error"])?.remembered.write(
            to: home)
        #expect(
            try host(["--log-level=info"])?.remembered.flags == [
                "--log-level=info", "--disable=ingress",
            ])
        let rejoined = try host(join + ["--rejoin"])
        #expect(rejoined?.remembered.flags == ["--disable=ingress", "--log-level=error"])
        #expect(rejoined?.directory == home && rejoined?.kubernetes.disabled == [.ingress])
        try folder.write("other.yaml", Bytes("server: https://192.0.2.2".utf8))
        for whole in [join, [place], ["--config=\(folder.path)/other.yaml"]] {
            #expect(try host(whole)?.kubernetes.disabled == [])
        }
    }

    @Test func whatItMeansOnOneMachineComesFirst() throws {
        try add("home", "host.json")
        #expect(!bare.meansServer(etcdFlags: ["--name=a"], environment: [:]))
        #expect(!bare.meansServer(etcdFlags: [], environment: ["ETCD_NAME": "a"]))
        try add("default.etcd", "cluster.json")
        try add(".martlet", "cluster.json")
        #expect(!bare.meansAgent && !bare.meansServer(etcdFlags: [], environment: [:]))
    }
}
