import Basics
import ServiceProxy
import Testing

struct DriftTests {
    @Test func `IPVS servers are compared by what new connections meet`() throws {
        let host = try Samples().host
        let listing = "TCP  0A600101:0050 rr\n  -> 0AF40102:1F90 Masq 1 0 0\n"
        func difference(_ text: String) -> String? {
            VirtualServers(listing: text, host: host)
                .difference(from: VirtualServers(listing: listing, host: host))
        }
        #expect(
            difference(listing + "  -> 0AF40103:1F90 Masq 0 4 0\nTCP  C0000201:0050 wlc") == nil)
        for (old, new) in [
            ("rr", "sh"), ("rr", "rr persistent 9 FFFFFFFF"), ("Masq", "Route"), (" 1 ", " 0 "),
            ("1F90", "1F91"), (listing, ""),
        ] {
            #expect(difference(listing.replacing(old, with: new)) == "10.96.1.1:80")
        }
    }

    @Test func `A wide range of node ports claims no foreign virtual server`() throws {
        var host = try Samples().host
        (host.nodePorts, host.externalAddress) = (80...32_767, IPAddress("192.0.2.1"))
        let listing = "TCP  C0000201:1F90 wlc\nTCP  C0000201:7530 rr\n"
        let servers = VirtualServers(listing: listing, host: host)
        #expect(servers.frontends.map(\.destination.description) == ["192.0.2.1:30000"])
    }

    @Test func `An edited opening in the FORWARD chain is replaced`() throws {
        let policy = ForwardPolicy(table: "t", host: try Samples().host)
        #expect(policy.commands(for: ["-P FORWARD ACCEPT"]).isEmpty)
        var lines: [Substring] = ["-P FORWARD DROP", "-A FORWARD -j DOCKER"]
        lines += policy.commands(for: lines).map { $0.joined(separator: " ")[...] }
        #expect(lines.count == 6 && policy.commands(for: lines).isEmpty)
        lines[2] = lines[2].replacing("ACCEPT", with: "DROP")
        #expect(
            policy.commands(for: lines).map { [$0.first, $0.last] } == [
                ["-D", "DROP"], ["-A", "ACCEPT"],
            ])
    }

    @Test func `The answer of wireguard-go means the same as the output of wg`() {
        let now = WallTime(seconds: 1_000)
        let answer =
            "public_key=00ff10\nendpoint=192.0.2.2:5\nlast_handshake_time_sec=990\n"
            + "allowed_ip=10.244.2.0/24\n"
        let dump = "AP8Q\t(none)\t192.0.2.2:5\t10.244.2.0/24\t990\t0\t0\t25"
        let links = WireGuardState(answer: answer, now: now).links
        #expect(links.count == 1 && links == WireGuardState(dump: dump, now: now).links)
    }
}
