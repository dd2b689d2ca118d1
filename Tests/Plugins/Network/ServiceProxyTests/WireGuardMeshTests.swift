import Basics
import Documents
import PluginParameters
import ServiceProxy
import Testing

private func key(_ number: UInt8) -> String { Base64.encode(Bytes(repeating: number, count: 32)) }

private func host(_ number: UInt8) throws -> OverlayPlan.Peer {
    var peer = OverlayPlan.Peer(
        podRange: try #require(IPNetwork("10.244.\(number).0/24")),
        address: try #require(IPAddress("192.0.2.\(number)")))
    peer.name = "h\(number)"
    peer.contact = WireGuardContact(key(number) + ":51820")
    peer.externalAddress = IPAddress("198.51.100.\(number)")
    return peer
}

struct WireGuardMeshTests {
    private let start: MonotonicTime = .now()

    @Test func `Only a whole key and a port make a contact`() {
        #expect(WireGuardContact(of: .make()) != nil)
        #expect(WireGuardContact(of: WireGuardIdentity(secret: "AAAA", port: 1)) == nil)
        for text in ["", key(1), key(1) + ":0", key(1) + ":65536", "AAAA:1", key(1) + "\n:1"] {
            #expect(WireGuardContact(text) == nil)
        }
    }

    @Test func `A learned endpoint stays until its session ends`() throws {
        let dump = "\(key(2))\t(none)\t203.0.113.9:4000\t10.244.2.0/24\t1000\t1\t1\t25\n"
        var mesh = WireGuardMesh(own: try host(1), subnet: nil)
        let endpoints = try [100, 200, 210, 220].map { (seconds: Int64) in
            let state = WireGuardState(dump: dump, now: WallTime(seconds: 1_000 + seconds))
            let now = start.advanced(milliseconds: UInt64(seconds) * 1_000)
            let links = mesh.links(to: [try host(2)], servers: [], given: state, now: now)
            return WireGuardMesh.changes(from: state.links, to: links).last
        }
        #expect(endpoints == [nil, "198.51.100.2:51820", "192.0.2.2:51820", "198.51.100.2:51820"])
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `Each range has one link: its own, or that of a server that is up`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var mesh = WireGuardMesh(own: try host(9), subnet: nil)
        var state = WireGuardState(dump: "", now: .now())
        for round: UInt64 in 0..<20 {
            let present = (1...6 as ClosedRange<UInt8>).filter { _ in random.next() % 5 > 0 }
            for number in present { state.links[key(number)]?.isUp = random.next() % 2 == 0 }
            let up = present.filter { state.links[key($0)]?.isUp == true }
            for seconds: UInt64 in [0, 15] {
                state.links = mesh.links(
                    to: Set(try present.map(host)), servers: ["h1", "h2"], given: state,
                    now: start.advanced(milliseconds: (round * 30 + seconds) * 1_000))
            }
            #expect(Set(state.links.keys) == Set(present.map(key)))
            for number in present {
                let range = try host(number).podRange
                let relay = number <= 2 || up.contains(number) ? nil : up.first { $0 <= 2 }
                let carriers = state.links.filter { $0.value.ranges.contains(range) }.map(\.key)
                #expect(carriers == [key(relay ?? number)])
            }
        }
    }
}
