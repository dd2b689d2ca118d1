import Host
import HostFiles
import PluginParameters
import TestSupport
import Testing

struct NodePortDefaultTests {
    private let scratch = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    private func writeAsEarlierReleases(mode: String) throws {
        let text = """
            {"format":1,"serviceCIDR":"10.96.0.0/16","clusterCIDR":"10.244.0.0/16",
             "clusterCIDRFixed":false,"proxyMode":"\(mode)"}
            """
        try Files.save(scratch.path + "/network.json", text: text, mode: 0o600)
    }

    /// As a supervisor and its network process do. Returns the ranges that get node ports.
    private func start(mode: ProxyMode? = nil) throws -> [String] {
        var settings = try directory.load().network
        settings.proxyMode = mode ?? settings.proxyMode
        try settings.write(to: directory)
        return try directory.load().network.defaultNodePortRanges.map { "\($0)" }
    }

    @Test func choosingTheModeGivesItsDefault() throws {
        #expect(try start(mode: .iptables) == ["0.0.0.0/0", "::/0"])
        try writeAsEarlierReleases(mode: "nftables")
        #expect(try start() == [])
        #expect(try start(mode: .iptables) == ["0.0.0.0/0", "::/0"])
    }
}
