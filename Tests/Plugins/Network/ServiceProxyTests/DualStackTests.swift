import Basics
import Documents
import HostState
import KernelState
import Kinds
import Objects
import PluginParameters
import Reconciling
import ServiceProxy
import Testing
import Views

struct DualStackTests {
    let host: HostTopology

    init() throws {
        let node = HostTopology.Node(
            name: "node-1", address: try #require(IPAddress("fd44:0:0:1::1")),
            podRange: try #require(IPNetwork("fd44:0:0:1::/64")))
        host = HostTopology(
            serviceRange: try #require(IPNetwork("fd96::/112")),
            clusterRange: try #require(IPNetwork("fd44::/56")),
            hostAddress: try #require(IPAddress("fd44::1")), nodes: [node])
    }

    private func compile(_ spec: JSON = [:], _ addresses: [String]) -> [ServiceRoute] {
        var all: JSON = ["clusterIP": "10.96.1.1", "ports": [["port": 80]]]
        all["clusterIPs"] = ["10.96.1.1", "fd96::7"]
        for member in spec.objectValue ?? JSONObject() { all[member.key] = member.value }
        let service: JSON = ["metadata": ["namespace": "default", "name": "web"], "spec": all]
        let slices = addresses.map { address in
            var slice: JSON = ["ports": [["port": 8080]]]
            slice["addressType"] = address.contains(":") ? "IPv6" : "IPv4"
            slice["endpoints"] = [["addresses": [.string(address)]]]
            return DiscoveryV1.EndpointSlice(slice)
        }
        return RouteCompiler.compile(CoreV1.Service(service), slices: slices, host: host).routes
    }

    private func set(_ routes: [ServiceRoute]) -> RouteSet {
        var table = RouteTable()
        return table.update(["default/web": routes]).new
    }

    @Test func `A route has only the routable addresses of its family`() {
        let odd = ["::", "::1", "fe80::1", "ff02::1", "::ffff:10.0.0.1", "fd44::2 drop"]
        let spec: JSON = ["externalIPs": .array((odd + ["192.0.2.1"]).map(JSON.string))]
        let routes = compile(spec, odd + ["10.244.1.2", "fd44:0:0:1::2"])
        #expect(routes.map(\.action.text) == ["[fd44:0:0:1::2]:8080"])
        #expect(routes.flatMap(\.destinations).map(\.description) == ["[fd96::7]:80"])
        #expect(compile(["clusterIPs": ["10.96.1.1"]], ["fd44:0:0:1::2"]).isEmpty)
    }

    @Test func `IPVS changes IPv6 servers from what the kernel lists`() throws {
        let listing = """
            Prot LocalAddress:Port Scheduler Flags
              -> RemoteAddress:Port Forward Weight ActiveConn InActConn
            TCP  0A600101:0050 rr
              -> 0AF40102:1F90      Masq    1      0          0
            TCP  [fd96:0000:0000:0000:0000:0000:0000:0007]:0050 rr
              -> [fd44:0000:0000:0001:0000:0000:0000:0002]:1F90      Masq    1      3          0
              -> [fd44:0000:0000:0001:0000:0000:0000:0004]:1F90      Masq    0      0          0
            UDP  [fd96:0000:0000:0000:0000:0000:0000:0008]:0035 rr
            TCP  [2001:0db8:0000:0000:0000:0000:0000:0001]:0050 rr
            """
        var servers = VirtualServers(listing: listing, host: host)
        let name = "--tcp-service [fd96::7]:80"
        #expect(servers.removeDrained() == ["-d \(name) -r [fd44:0:0:1::4]:8080"])
        let routes = set(compile(["sessionAffinity": "ClientIP"], ["fd44:0:0:1::3"]))
        let expected: Set<String> = [
            "-D --udp-service [fd96::8]:53", "-E \(name) -s rr -p 10800 -M 128",
            "-a \(name) -r [fd44:0:0:1::3]:8080 -m -w 1",
            "-e \(name) -r [fd44:0:0:1::2]:8080 -m -w 0",
        ]
        #expect(Set(servers.update(servers.frontends, to: routes)) == expected)
        let first = VirtualServers(listing: listing, host: try Samples().host)
        #expect(first.frontends.map(\.destination.description) == ["10.96.1.1:80"])
    }

    @Test func `An address from a ServiceCIDR cannot take a port of the host`() throws {
        var samples = try Samples()
        let spec: JSON = ["clusterIP": "192.0.2.1"]
        #expect(samples.compile(spec, []).routes.map(\.origin) == [.clusterIP])
        samples.host.addedServiceRanges = [try #require(IPNetwork("192.0.2.0/24"))]
        let routes = samples.compile(spec, []).routes
        #expect(set(routes).frontends.values.map(\.origin) == [.addedClusterIP])
        var (table, taken) = (RouteTable(), TakenPorts())
        taken.add(served: [], listening: [HostPort(80)], at: [try #require(IPAddress("192.0.2.1"))])
        #expect(table.update(["default/web": routes], taken: taken).new.frontends.isEmpty)
    }

    @Test func `Hints apply to all traffic of a host with one node`() throws {
        var samples = try Samples()
        samples.host.nodes.removeLast()
        samples.host.nodes[0].zone = "a"
        let endpoints = [
            samples.endpoint(node: 3, 2, hints: ["forZones": [["name": "a"]]]),
            samples.endpoint(node: 2, 2, hints: ["forZones": [["name": "b"]]]),
        ]
        let routes = samples.compile(["externalIPs": ["192.0.2.1"]], endpoints).routes
        #expect(routes.map(\.action.text) == ["10.244.3.2:8080", "10.244.3.2:8080"])
    }

    @Test func `The API's Service leads to the relay of a joined host`() throws {
        var samples = try Samples()
        samples.host.apiRelay = AddressPort(samples.host.hostAddress, 6444)
        let endpoints: [JSON] = [["addresses": ["192.0.2.1"]]]
        let actions = ["kubernetes", "web"].flatMap {
            samples.compile(name: $0, ["ports": [["port": 443]]], endpoints).routes
        }.map(\.action.text)
        #expect(actions == ["10.244.0.1:6444", "192.0.2.1:8080"])
    }

    private func rules(_ family: IPFamily, egress: JSON, servers: [String] = []) throws -> [String]
    {
        let relay = AddressPort(try #require(IPAddress("10.244.0.1")), 6444)
        var compiler = PolicyCompiler(
            nodes: ["node-1"], apiRelay: family == .ipv4 ? relay : nil, family: family)
        var pod = PodIdentity(uid: "1", namespace: "a", name: "p")
        pod.labels = [:]
        var record = PodRecord(pod, address: try #require(IPAddress("10.244.1.2")), token: "")
        record.ipv6Address = IPAddress("fd44:0:0:1::2")
        compiler.apply(records: ["node-1": [record]])
        let spec: JSON = ["podSelector": [:], "policyTypes": ["Egress"], "egress": [egress]]
        let json: JSON = ["metadata": ["namespace": "a", "name": "p"], "spec": spec]
        compiler.apply([Change(old: nil, new: Object(kind: .networkPolicy, json: json))])
        compiler.compile()
        compiler.apply(
            apiServers: servers.compactMap { IPAddress($0) }.map { AddressPort($0, 7443) })
        compiler.compile()
        #expect(record.addresses.filter(compiler.isolates).map(\.family) == [family])
        return compiler.objects.values.flatMap(\.chains).filter { $0.key.hasPrefix("egress") }
            .flatMap(\.value)
    }

    private func to(_ cidr: String, except: [String] = []) -> JSON {
        ["to": [["ipBlock": ["cidr": .string(cidr), "except": .array(except.map(JSON.string))]]]]
    }

    @Test func `A block allows nothing of the other family`() throws {
        #expect(try rules(.ipv6, egress: to("0.0.0.0/0")).isEmpty)
        #expect(try rules(.ipv4, egress: to("::/0")).isEmpty)
        #expect(try rules(.ipv6, egress: to("::/0", except: ["10.0.0.0/8"])).isEmpty)
        #expect(try rules(.ipv6, egress: to("::/0", except: ["::/1", "8000::/1"])).isEmpty)
        let last = ":ffff:ffff:ffff:ffff:ffff:ffff:ffff"
        #expect(
            try rules(.ipv6, egress: to("::/0", except: ["ff00::/8", "::/16", "ffff::/16"]))
                == ["ip6 daddr 1:0:0:0:0:0:0:0-feff\(last) accept"])
    }

    @Test func `A rule that allows a server allows the relay`() throws {
        let relay = "ip daddr 10.244.0.1 tcp dport 6444 accept"
        var rule = to("192.0.2.0/24", except: ["192.0.2.2/32"])
        for (server, port, isAllowed) in [
            ("192.0.2.1", 7443, true), ("192.0.2.2", 7443, false), ("192.0.2.1", 443, false),
        ] {
            rule["ports"] = [["port": .integer(Int64(port))]]
            #expect(try rules(.ipv4, egress: rule, servers: [server]).contains(relay) == isAllowed)
        }
        #expect(try rules(.ipv4, egress: ["ports": [["port": 6443]]]).contains(relay))
        let selected: JSON = ["to": [["podSelector": [:]]]]
        #expect(try !rules(.ipv4, egress: selected, servers: ["192.0.2.1"]).contains(relay))
    }

    @Test func `A peer's IPv6 range follows from its IPv4 range`() throws {
        let own = OverlayPlan.Peer(
            podRange: try #require(IPNetwork("10.244.1.0/24")),
            address: try #require(IPAddress("192.0.2.1")))
        let cluster = try #require(IPNetwork("10.244.0.0/16"))
        func routes(usesVXLAN: Bool, _ second: String) -> [String] {
            let plan = OverlayPlan(
                own: own, clusterRange: cluster, ipv6ClusterRange: host.clusterRange,
                mode: usesVXLAN ? .vxlan : .direct)
            let addresses: [JSON] = ["192.0.2.2", second].map {
                ["type": "InternalIP", "address": .string($0)]
            }
            var node: JSON = ["status": ["addresses": .array(addresses)]]
            node["spec"] = ["podCIDR": "10.244.255.0/24", "podCIDRs": ["10.244.255.0/24", "::/0"]]
            guard let peer = plan.peer(CoreV1.Node(node)) else { return [] }
            return plan.routing(to: [peer], mtu: 1_450).commands(from: RoutingState())
                .map(\.line).filter { $0.contains("/64") }
        }
        let route = "route replace fd44:0:0:ff::/64 proto 77 metric 1024 via "
        #expect(routes(usesVXLAN: true, "") == [route + "fe80::af4:ff00 dev mtv0af40000"])
        #expect(routes(usesVXLAN: false, "2001:db8::2") == [route + "2001:db8::2"])
        for bad in ["", "fd44::9", "fe80::1"] { #expect(routes(usesVXLAN: false, bad).isEmpty) }
    }
}
