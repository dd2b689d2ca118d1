import CLI
import TestSupport
import Testing

struct BareCommandTests {
    private let folder = TemporaryDirectory()
    private var bare: BareCommand {
        BareCommand(home: folder.path + "/home", workingDirectory: folder.path)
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

    @Test func whatItMeansOnOneMachineComesFirst() throws {
        try add("home", "host.json")
        #expect(!bare.meansServer(etcdFlags: ["--name=a"], environment: [:]))
        #expect(!bare.meansServer(etcdFlags: [], environment: ["ETCD_NAME": "a"]))
        try add("default.etcd", "cluster.json")
        try add(".martlet", "cluster.json")
        #expect(!bare.meansAgent && !bare.meansServer(etcdFlags: [], environment: [:]))
    }
}
