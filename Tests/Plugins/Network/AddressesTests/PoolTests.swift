import AddressRecords
import Addresses
import Basics
import Kinds
import Objects
import Store
import Testing

func ip(_ text: String) -> IPAddress { IPAddress(text) ?? IPAddress(v4: 0) }

struct PoolTests {
    @Test(
        arguments: [
            (" , ", "is empty"), ("192.0.2.1-9", "is not a range"),
            ("192.0.2.1-", "is not a range"),
            ("192.0.2.1-2001:db8::1", "of one family"), ("192.0.2.9-192.0.2.1", "ends before"),
            ("126.0.0.1-128.0.0.1", "not a unicast"),
            ("::-ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff", "not a unicast"),
            ("192.0.2.0/33", "is not a range"), ("192.0.2.100/28", "starts at 192.0.2.96"),
            ("127.0.0.0/24", "not a unicast"), ("0.0.0.0/0", "not a unicast"),
            ("192.0.2.1,fe80::/64", "not a unicast"), ("::ffff:192.0.2.1", "not a unicast"),
        ])
    func `An invalid pool is refused with its cause`(text: String, cause: String) {
        let error = #expect(throws: AddressPool.Invalid.self) { try AddressPool(parsing: text) }
        #expect(error?.description.contains(cause) == true)
    }

    @Test(arguments: ["198.18.0.0/22", "2001:db8::/118"])
    func `A range from one address to another holds exactly those`(text: String) throws {
        let all = (0..<1_024).compactMap(try #require(IPNetwork(text)).address(at:))
        var random = SeededRandom(seed: 1)
        for _ in 0..<30 {
            let first = random.below(all.count)
            let last = first + random.below(all.count - first)
            let pool = try AddressPool(parsing: "\(all[first])-\(all[last])")
            #expect(all.filter(pool.contains) == Array(all[first...last]))
            #expect(try AddressPool(parsing: pool.description) == pool)
        }
    }

    @Test func `The ends of a subnet are given only where they are named singly`() throws {
        let pool = try AddressPool(parsing: "192.0.2.254/31, 192.0.2.0/31\n10.0.0.0 2001:db8::/127")
        var taken: [IPAddress] = []
        for family in IPFamily.allCases {
            while let next = pool.firstFree(family, isTaken: taken.contains) { taken.append(next) }
        }
        #expect(taken == ["192.0.2.254", "192.0.2.1", "10.0.0.0", "2001:db8::1"].map(ip))
        #expect(try AddressPool(configMap: Object(kind: .configMap, json: pool.configMap)) == pool)
    }

    @Test(arguments: AddressLease.Scope.allCases, ["192.0.2.1", "2001:db8::"])
    func `A lease is read back from its object`(scope: AddressLease.Scope, address: String) {
        let lease = AddressLease(
            scope, ip(address), holder: "s1", answeredBy: "02:00:00:00:00:01", handsOver: true)
        var object = lease.object(uid: "u", now: WallTime(seconds: 0))
        #expect(AddressLease(object) == lease)
        #expect(NameRules.dnsSubdomain(object.name).isEmpty)
        #expect(object.key.hasPrefix(AddressLease.Scope.pool.range.start) == (scope == .pool))
        object.setAnnotation("martlet.io/address", "192.0.2.2")
        #expect(AddressLease(object) == nil)
    }

    @Test func `Packets have the bytes of their specifications`() {
        let mac: Bytes = [2, 0, 0, 0, 0, 9]
        let (four, six) = (ip("192.0.2.7"), ip("2001:db8::a:b0c"))
        let start = "0001080006040001020000000009"
        #expect(
            NeighbourPacket.probe(four, from: mac).hex == start + "00000000000000000000c0000207")
        let arp = NeighbourPacket.announcement(four, from: mac)
        #expect(arp.hex == start + "c0000207000000000000c0000207")
        let target = "20010db80000000000000000000a0b0c"
        let probe = NeighbourPacket.probe(six, from: mac)
        #expect(probe.hex == "8700000000000000" + target + "0101020000000009")
        let icmp = NeighbourPacket.announcement(six, from: mac)
        #expect(icmp.hex == "8800000020000000" + target + "0201020000000009")
        #expect(IPAddress(bytes: NeighbourPacket.group(of: six)) == ip("ff02::1:ff0a:b0c"))
        #expect(IPAddress(bytes: NeighbourPacket.group(of: nil)) == ip("ff02::1"))

        #expect(NeighbourPacket.claim(inARP: arp)?.machine == "02:00:00:00:00:09")
        #expect(NeighbourPacket.claim(inICMP: icmp)?.address == six)
        #expect(NeighbourPacket.claim(inARP: NeighbourPacket.probe(four, from: mac)) == nil)
        #expect(NeighbourPacket.claim(inICMP: probe) == nil)
        for count in 0..<24 {
            #expect(NeighbourPacket.claim(inARP: Bytes(arp.prefix(count))) == nil)
            #expect(NeighbourPacket.claim(inICMP: Bytes(icmp.prefix(count))) == nil)
        }
    }

    @Test func `A link reaches the hosts of its subnets`() throws {
        var link = Link(name: "eth0")
        link.subnets = ["192.0.2.0/25", "2001:db8::/64"].compactMap { IPNetwork($0) }
        link.isUsable = true
        let all = ["192.0.2.0", "192.0.2.1", "192.0.2.127", "192.0.2.128", "2001:db8::1"].map(ip)
        #expect(all.map(link.reaches) == [false, true, false, false, true])
        let loopback = try #require(Link.all()?.first { $0.name == "lo" })
        #expect(loopback.index == 1 && !loopback.isUsable)
    }
}
