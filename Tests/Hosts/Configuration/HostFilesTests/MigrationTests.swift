import Basics
import Documents
import Host
import HostFiles
import Migrations
import PluginParameters
import TestSupport
import Testing

struct MigrationTests {
    private let scratch = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    private static let files = [
        "network.json": """
        {"format":2,"serviceCIDR":"10.97.0.0/16","clusterCIDR":"10.245.0.0/16","proxyMode":"ipvs",
         "serviceCIDRv6":"fd00:1::/112","clusterCIDRv6":"fd00:2::/56","ingressForPods":true}
        """,
        "runtime.json": #"{"format":1,"runtime":"containerd","mirrors":["a.test=http://b.test"]}"#,
        "backup.json": #"{"format":1,"keep":3,"volumes":true,"recipients":[]}"#,
        "flags.json": """
        {"format":1,"flags":["--archive","--api-port=7443","--kind-label=node-1:a=b=c"],
         "origins":{"api-port":"kind-config","registry-mirror":"config"},
         "environment":{"NO_PROXY":"x"},"configFolder":"/project"}
        """,
        "settings.json": #"{"format":1,"flags":{},"given":[],"inherited":{}}"#,
    ]

    private func write(_ files: [String: String], shape: ClusterShape = ClusterShape()) throws {
        if !directory.hasLayout { _ = try directory.layOutNew(shape) }
        for (name, text) in files { try scratch.write(name, Bytes(text.utf8)) }
    }

    @Test func theOldFilesAreReadWithoutAChange() throws {
        try write(Self.files)
        try scratch.makeDirectory("node-2")
        try scratch.write("node-2/agent.log", [])
        let before = try Files.names(scratch.path).sorted()
        let stored = directory.load()
        #expect(try stored.network.serviceCIDR == "10.97.0.0/16,fd00:1::/112")
        #expect(try stored.network.proxyMode == .ipvs && stored.backups.keep == 3)
        #expect(try stored.runtime.kind == .containerd && stored.runtime.mirrors.count == 1)
        let saved = try stored.remembered
        #expect(saved.flags == ["--archive", "--api-port=7443", "--kind-label=node-1:a=b=c"])
        #expect(saved.environment.values == ["NO_PROXY": "x"] && saved.configFolder == "/project")
        #expect(
            ["archive", "api-port", "registry-mirror"].map { saved.origins?[$0] } == [
                .commandLine, .kindFile, .configFile,
            ])
        #expect(try stored.layout.kindLabels == ["node-1": ["a": "b=c"]])
        #expect(try stored.layout.departingNodes == ["node-2"])
        #expect(try Files.names(scratch.path).sorted() == before)
    }

    /// A migration writes the layout, then `host.json`, and then removes the old files one by one.
    @Test(arguments: 0...7)
    func anInterruptedMigrationIsFinished(stepsDone: Int) throws {
        try write(Self.files)
        let wanted = directory.load()
        if stepsDone >= 1 { try directory.write(try wanted.layout) }
        if stepsDone >= 2 { try scratch.write("host.json", try wanted.file.encoded()) }
        for name in OldFiles.names.prefix(max(0, stepsDone - 2)) {
            Files.remove("\(scratch.path)/\(name)")
        }
        #expect(try directory.load().file == wanted.file)
        try directory.migrate()
        #expect(try Files.names(scratch.path).sorted() == ["cluster.json", "host.json"])
        #expect(try directory.load().file == wanted.file)
        #expect(try directory.readLayout() == wanted.layout)
    }

    @Test func aClusterWithoutSettingsKeepsItsPortsAndTheProcessRuntime() throws {
        try write(["kubeconfig": ""], shape: ClusterShape(storePort: 12_379))
        try scratch.makeDirectory("pki")
        let file = try directory.load().file
        #expect(file.runtime?.kind == .process && file.settings?.flags == ["--store-port=12379"])
    }

    @Test(arguments: [true, false])
    func anUpgradeOpensNoNodePortOnFurtherAddresses(ranLaterRelease: Bool) throws {
        let ranges = #""serviceCIDR":"10.96.0.0/16","clusterCIDR":"10.244.0.0/16""#
        try write(["network.json": #"{"format":1,\#(ranges),"proxyMode":"iptables"}"#])
        if ranLaterRelease { try Files.makeDirectories(scratch.path + "/network/last-known") }
        let stored = directory.load()
        #expect(try stored.network.defaultNodePortRanges.count == 2)
        #expect(
            try stored.remembered.flags == (ranLaterRelease ? [] : ["--nodeport-addresses=primary"])
        )
    }

    @Test(arguments: [true, false])
    func aClusterThatHasRunKeepsTheProcessRuntimeWithoutItsKeys(isRestored: Bool) throws {
        try write([:])
        try directory.updateLayout { ($0.isBootstrapped, $0.isRestored) = (true, isRestored) }
        #expect(try directory.load().file.runtime?.kind == (isRestored ? nil : .process))
    }

    @Test func theSchedulersFileKeepsItsPlaceUnderTheOneFlag() throws {
        try write(["flags.json": #"{"format":1,"flags":["--checked-scheduler-config=/s.yaml"]}"#])
        #expect(try directory.load().remembered.flags == ["--scheduler-config=/s.yaml"])
    }

    @Test func aDirectoryThatNeverRanHasNothingToMigrate() throws {
        try write([:])
        try directory.migrate()
        #expect(try Files.names(scratch.path) == ["cluster.json"])
    }

    @Test func aJoinedHostKeepsItsIdentity() throws {
        let address = try #require(IPAddress("192.0.2.1"))
        let host = HostSettings(HostIdentity(name: "a", role: .agent, address: address))
        var old = try JSON.parse(try JoinCoding.encode(host))
        old["format"] = 1
        try scratch.write("host.json", old.bytes())
        #expect(directory.isJoinedHost)
        try directory.migrate()
        #expect(try directory.isJoinedHost && directory.load().joined == host)
    }

    @Test(arguments: OldFiles.names, ["", "{", #"{"format":99}"#])
    func aDamagedOldFileIsNamedAndNothingIsMigrated(name: String, text: String) throws {
        try write(Self.files.merging([name: text]) { $1 })
        let error = #expect(throws: HostError.self) { try directory.migrate() }
        #expect(error?.message.contains(name) == true && !Files.exists(directory.hostPath))
    }
}
