import ClusterDNS
import PluginParameters
import Testing

struct UpstreamTests {
    @Test(
        arguments: [
            ("127.0.0.53", "nameserver 192.0.2.1", "192.0.2.1:53"),
            ("127.0.0.53", "# No DNS servers known.", "127.0.0.53:53"),
            ("127.0.0.53", nil, "127.0.0.53:53"),
            ("192.0.2.2", "nameserver 192.0.2.1", "192.0.2.2:53"),
        ] as [(String, String?, String)])
    func `The servers behind the stub are asked`(named: String, behind: String?, expected: String) {
        let found = DNSUpstream.ofHost { $0 == "/etc/resolv.conf" ? "nameserver \(named)" : behind }
        #expect(found.map(\.description) == [expected])
    }
}
