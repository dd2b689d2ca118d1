import AddressRecords
import Addresses
import Basics
import ClusterView
import Documents
import HostState
import Kinds
import Objects
import Pipeline
import Reconciling
import Testing

/// An allocator over objects in memory, with two Ready nodes.
private struct World {
    var allocator: AddressAllocator
    var objects: [ObjectReference: Object] = [:]
    var view = ClusterView(kinds: [.service, .endpointSlice, .node, .lease, .configMap])
    var events: [String] = []
    var revision: Int64 = 0

    init(pool: String?, source: PoolSource = .stored) {
        allocator = AddressAllocator(
            source, clusterRanges: [IPNetwork("10.96.0.0/16")].compactMap { $0 },
            apiAddress: ip("192.0.2.100"))
        for number in 1...2 { setNode(number, isReady: true) }
        if let pool { setPool(pool) }
    }

    mutating func setNode(
        _ number: Int, isReady: Bool, subnets: String? = "192.0.2.0/25,2001:db8::/64",
        hardware: String? = nil
    ) {
        let status: JSON = [
            "conditions": [["type": "Ready", "status": isReady ? "True" : "Unknown"]],
            "addresses": [["type": "InternalIP", "address": .string("192.0.2.\(number)")]],
        ]
        var node = Object(
            kind: .node, json: ["metadata": ["name": .string("s\(number)")], "status": status])
        node.setAnnotation(Subnets.annotation, subnets)
        node.setAnnotation(HardwareAddresses.annotation, hardware)
        put(node)
    }

    mutating func setPool(_ text: String) {
        var json = AddressPool([]).configMap
        json["data"] = ["ranges": .string(text)]
        put(Object(kind: .configMap, json: json))
    }

    /// Keeps the status.
    mutating func setService(
        _ name: String, _ more: JSON = [:], wishes: String? = nil,
        annotations: [String: String] = [:]
    ) {
        var service = objects[reference(name)] ?? Object(kind: .service, json: [:])
        service.metadata = ["name": .string(name), "namespace": "n"]
        service.spec = MergePatch.apply(
            more, to: ["type": "LoadBalancer", "clusterIP": "10.96.0.9"])
        service.setAnnotation(ServiceAddress.wishAnnotation, wishes)
        for (key, value) in annotations { service.setAnnotation(key, value) }
        put(service)
    }

    mutating func setEndpoints(of name: String, _ endpoints: JSON) {
        var slice = Object(kind: .endpointSlice, json: ["endpoints": endpoints])
        slice.metadata = ["name": .string(name), "namespace": "n"]
        slice.setLabel(ServiceLabels.serviceName, name)
        put(slice)
    }

    /// Makes the Service of a Gateway, and returns its name.
    mutating func setGateway() -> String {
        let name = ServiceAddress.serviceName(ofGateway: "g", uid: "u")
        let owner: JSON = ["kind": "Gateway", "name": "g", "uid": "u", "controller": true]
        let json: JSON = [
            "metadata": ["name": .string(name), "namespace": "n", "ownerReferences": [owner]],
            "spec": [
                "type": "LoadBalancer", "clusterIP": "10.96.0.9",
                "loadBalancerClass": .string(ServiceAddress.gatewayClass),
                "ports": [["port": 80, "protocol": "TCP"], ["port": 53, "protocol": "UDP"]],
            ],
        ]
        put(Object(kind: .service, json: json))
        return name
    }

    /// Makes the ingress's Service anew, and returns the message about its address.
    mutating func setIngress(_ more: JSON = [:], in namespace: JSON = "kube-system") -> String {
        let spec: JSON = [
            "type": "LoadBalancer", "clusterIP": "10.96.0.9",
            "loadBalancerClass": "martlet.io/ingress", "ports": [["port": 80, "protocol": "TCP"]],
        ]
        var service = Object(kind: .service, json: ["spec": MergePatch.apply(more, to: spec)])
        service.metadata = ["name": "martlet-ingress", "namespace": namespace]
        put(service)
        return objects[ObjectReference(service)].map(ServiceAddress.all)?.first?.message ?? "none"
    }

    mutating func hold(_ address: String, by host: String?, answeredBy: String? = nil) {
        let lease = AddressLease(.pool, ip(address), holder: host ?? "", answeredBy: answeredBy)
        let object = lease.object(uid: "u", now: WallTime(seconds: 0))
        if host == nil { delete(ObjectReference(object)) } else { put(object) }
    }

    mutating func put(_ object: Object) {
        store(object)
        settle()
    }

    mutating func delete(_ reference: ObjectReference) {
        objects[reference] = nil
        settle()
    }

    mutating func wait(seconds: UInt64) {
        view.uptime = view.uptime.advanced(milliseconds: seconds * 1_000)
        settle()
    }

    private mutating func store(_ object: Object) {
        revision += 1
        objects[ObjectReference(object)] = Object(
            kind: object.kind, json: object.json, revision: revision)
    }

    private mutating func settle() {
        for _ in 0..<5 {
            var dirty = DirtyKeys()
            let now = WallTime(seconds: 0)
            for change in view.reset(to: Array(objects.values), revision: revision)
            where allocator.observes(change.kind) {
                allocator.observe(change, in: view, now: now, dirty: &dirty)
            }
            var context = ReconcileContext(view: view, now: now, random: SeededRandom(seed: 0))
            let plan = allocator.reconcile(reference(""), &context)
            events += plan.events.map(\.message)
            if plan.writes.isEmpty { return }
            for case .replace(let old, let json) in plan.writes {
                store(Object(kind: old.kind, json: json))
            }
        }
        Issue.record("the allocator does not come to rest")
    }

    func reference(_ name: String) -> ObjectReference {
        ObjectReference(.service, namespace: "n", name: name)
    }

    func records(_ name: String) -> [ServiceAddress] {
        objects[reference(name)].map(ServiceAddress.all) ?? []
    }

    func summary(_ name: String) -> [String] {
        records(name).map { $0.state.rawValue + ($0.address.map { " \($0)" } ?? "") }
    }

    func published(_ name: String) -> [String] {
        let points = objects[reference(name)]?.status.path("loadBalancer", "ingress")
        return (points?.elements ?? []).compactMap { $0["ip"]?.stringValue }
    }
}

struct AllocatorTests {
    @Test func `An address is published while a Ready host announces it`() {
        var world = World(pool: "192.0.2.100/30")
        world.setService("web")
        #expect(world.summary("web") == ["Assigned 192.0.2.101"] && world.published("web") == [])
        world.hold("192.0.2.101", by: "s1")
        #expect(world.published("web") == ["192.0.2.101"])
        world.hold("192.0.2.101", by: nil)
        world.wait(seconds: 3)
        #expect(world.published("web") == ["192.0.2.101"])
        world.hold("192.0.2.101", by: "s2")
        #expect(world.records("web").map(\.holder) == ["s2"] && world.events == [])
        world.setNode(2, isReady: false)
        world.wait(seconds: 5)
        #expect(world.summary("web") == ["Unannounced 192.0.2.101"] && world.published("web") == [])
        #expect(world.events.count == 1)
    }

    @Test(
        arguments: [
            ("", "is empty"), ("192.0.2.0/28", "overlaps the address 192.0.2.1 of node s1"),
            ("10.96.5.0/24", "overlaps the cluster's range 10.96.0.0/16"),
            ("192.0.2.100", "is used up"),
            ("198.51.100.0/28", "198.51.100.1 is not a machine's address in any Ready host's"),
        ])
    func `A bad pool gives a condition and one event`(pool: String, cause: String) {
        var world = World(pool: pool)
        world.setService("web")
        world.wait(seconds: 60)
        #expect(world.records("web").map(\.message) == world.events)
        #expect(world.events.count == 1 && world.events[0].contains(cause))
    }

    @Test(arguments: [nil, "s2"])
    func `A Ready holder stays published while it may be serving without a Lease`(reporter: String?)
    {
        var world = World(pool: "192.0.2.104")
        world.setNode(1, isReady: true, hardware: "m1")
        world.setService("web")
        world.hold("192.0.2.104", by: "s1")
        world.hold("192.0.2.104", by: reporter, answeredBy: "m1")
        world.wait(seconds: 40)
        #expect(world.published("web") == ["192.0.2.104"] && world.events == [])
        var candidacy = Candidacy(node: "s1", servesServices: true, servesGateways: true)
        _ = candidacy.observe(world.view, world.objects.values.map { Change(old: nil, new: $0) })
        #expect(Array(candidacy.offers.values) == [.init(isLastHolder: true, peers: ["m1"])])
        world.wait(seconds: 5)
        #expect(world.summary("web") == ["Unannounced 192.0.2.104"])
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `A local policy keeps its address published as endpoints come and go`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var world = World(pool: "192.0.2.104/30")
        world.setService("web", ["externalTrafficPolicy": "Local"])
        for _ in 0..<10 {
            #expect(world.published("web") == ["192.0.2.104"] && world.events == [])
            let isReady = Bool.random(using: &random)
            world.setEndpoints(
                of: "web", [["nodeName": "s1", "conditions": ["ready": .bool(isReady)]]])
            world.wait(seconds: .random(in: 0...10, using: &random))
            #expect(world.published("web") == ["192.0.2.104"])
            world.hold("192.0.2.104", by: isReady ? "s1" : nil)
            world.wait(seconds: .random(in: 0...100, using: &random))
            #expect(world.records("web").map(\.isServed) == [isReady])
        }
    }

    @Test func `An address that waited for an endpoint is withdrawn if it cannot be served`() {
        var world = World(pool: "192.0.2.104/30")
        world.setService("web", ["externalTrafficPolicy": "Local"])
        var stranger = world
        world.setEndpoints(of: "web", [["nodeName": "elsewhere"]])
        world.wait(seconds: 15)
        #expect(world.published("web") == [] && world.events.count == 1)
        stranger.setEndpoints(of: "web", [["nodeName": "s1"]])
        stranger.hold("192.0.2.104", by: "s1", answeredBy: "m9")
        #expect(stranger.summary("web") == ["Assigned 192.0.2.105"])
        #expect(stranger.published("web") == [])
    }

    @Test func `An address that the API has left returns to the pool`() {
        var world = World(pool: "192.0.2.104")
        let lease = AddressLease(.api, ip("192.0.2.104"), holder: "s1")
            .object(uid: "u", now: WallTime(seconds: 0))
        world.put(lease)
        world.setService("web")
        world.delete(ObjectReference(lease))
        world.wait(seconds: 3)
        #expect(world.summary("web") == ["PoolExhausted"])
        world.wait(seconds: 3)
        #expect(world.summary("web") == ["Assigned 192.0.2.104"])
    }

    @Test func `The ingress gets an address only where all of its Service can be honoured`() {
        var world = World(pool: "192.0.2.104")
        world.setNode(1, isReady: true, hardware: "m1")
        world.setNode(2, isReady: true, hardware: "m2")
        let messages = [
            world.setIngress(in: "n"), world.setIngress(["selector": ["a": "b"]]),
            world.setIngress(["loadBalancerSourceRanges": ["10.0.0.0/8"]]),
            world.setIngress(["ports": [["port": 80, "protocol": "UDP"]]]), world.setIngress(),
        ]
        let causes = ["only for", "selector", "source ranges", "TCP", "192.0.2.104"]
        for (message, cause) in zip(messages, causes) { #expect(message.contains(cause)) }
        for ports in [[80, 443], [8_080]] {
            var candidacy = Candidacy(
                node: "s1", servesServices: true, servesGateways: true, ingressPorts: ports)
            _ = candidacy.observe(
                world.view, world.objects.values.map { Change(old: nil, new: $0) })
            #expect(candidacy.addresses.isEmpty != ports.contains(80))
        }
    }

    @Test func `A slip in the pool takes no address away, but its deletion does`() {
        var world = World(pool: "192.0.2.104/31")
        world.setService("web")
        world.hold("192.0.2.104", by: "s1")
        for text in [
            "192.0.2.104/", "192.0.2.0/24", "192.0.2.0/28", "198.51.100.0/28", "192.0.2.100",
            "192.0.2.104/31",
        ] {
            world.setPool(text)
            #expect(world.published("web") == ["192.0.2.104"])
            #expect((world.records("web").first?.obstacle == nil) == (text == "192.0.2.104/31"))
        }
        world.delete(ObjectReference(.configMap, namespace: "kube-system", name: AddressPool.name))
        #expect(world.summary("web") == [] && world.published("web") == [])
    }

    @Test func `Another machine's address is passed over, unless it is asked for or known`() {
        var world = World(pool: "192.0.2.104/30")
        world.setService("auto")
        world.setService("asks", ["loadBalancerIP": "192.0.2.107"])
        world.wait(seconds: 20)
        #expect(world.summary("auto") == ["NeverAnnounced 192.0.2.104"])
        for address in ["192.0.2.104", "192.0.2.107"] {
            world.hold(address, by: "s1", answeredBy: "02:00:00:00:00:01")
        }
        #expect(world.summary("auto") == ["Assigned 192.0.2.105"])
        #expect(world.summary("asks") == ["AddressInUse 192.0.2.107"])
        world.hold("192.0.2.105", by: "s1")
        world.hold("192.0.2.105", by: "s2", answeredBy: "02:00:00:00:00:01")
        #expect(world.summary("auto") == ["AddressInUse 192.0.2.105"])
        #expect(world.published("auto") + world.published("asks") == [])
    }

    @Test(
        arguments: [
            "192.0.2.100", "192.0.2.101", "198.51.100.1", "nonsense", "192.0.2.102,192.0.2.103",
            "2001:db8::1",
        ])
    func `A wish that cannot be granted gives no other address`(wish: String) {
        var world = World(pool: "192.0.2.100/30,2001:db8::/120")
        world.setService("old")
        world.setService("new", wishes: wish)
        #expect(world.summary("old") == ["Assigned 192.0.2.101"])
        #expect(world.summary("new") == ["AddressNotUsable"])
    }

    @Test(arguments: ["", "192.0.2.0/28", "192.0.2.100", "198.51.100.8/30"])
    func `A Service keeps the nodes' addresses until one of the pool is announced`(pool: String)
        throws
    {
        var world = World(pool: nil)
        world.setService("web")
        var service = try #require(world.objects[world.reference("web")])
        service.json["status"] = ["loadBalancer": ["ingress": [["ip": "192.0.2.1"]]]]
        world.put(service)
        for text in [pool, "192.0.2.104/31"] {
            world.setPool(text)
            world.wait(seconds: 20)
            #expect(world.published("web") == ["192.0.2.1"] && world.records("web").count == 1)
        }
        world.hold("192.0.2.104", by: "s1")
        #expect(world.published("web") == ["192.0.2.104"])
    }

    @Test(arguments: ["192.0.2.1l3", "198.51.100.1", "192.0.2.100", "192.0.2.127"], [false, true])
    func `A bad wish takes no address away`(wish: String, isInSpec: Bool) {
        var world = World(pool: "192.0.2.104,192.0.2.127")
        world.setService("web")
        world.hold("192.0.2.104", by: "s1")
        world.setService("waiting")
        world.events = []
        world.setService(
            "web", isInSpec ? ["loadBalancerIP": .string(wish)] : [:], wishes: isInSpec ? nil : wish
        )
        #expect(world.published("web") == ["192.0.2.104"])
        #expect(world.records("web").map(\.holder) == ["s1"])
        #expect(world.events.count == 1 && world.events[0].contains(wish))
        world.setService("web")
        #expect(world.records("web").map(\.message) == ["192.0.2.104 is announced by s1"])
    }

    @Test(
        arguments: [
            ("198.51.100.0/24,192.0.2.104", "192.0.2.104"),
            ("192.0.2.127,192.0.2.104", "192.0.2.104"),
            ("2001:db8:1::/48,2001:db8::100/120", "2001:db8::100"),
            ("2001:d00::/24", "2001:db8::1"),
        ])
    func `An address that no host can announce is passed over`(pool: String, expected: String) {
        var world = World(pool: pool)
        world.setService("web", expected.contains(":") ? ["clusterIP": "fd00::9"] : [:])
        #expect(world.summary("web") == ["Assigned " + expected])
    }

    @Test func `A change of the hosts' subnets moves only an address that nobody knows`() {
        var world = World(pool: "198.51.100.8/31,192.0.2.104/31")
        world.setNode(2, isReady: true, subnets: "198.51.100.0/24")
        for name in ["known", "new"] { world.setService(name) }
        world.hold("198.51.100.8", by: "s2")
        #expect(world.summary("new") == ["Assigned 198.51.100.9"])
        world.setNode(2, isReady: false, subnets: "198.51.100.0/24")
        world.wait(seconds: 20)
        #expect(world.summary("known") == ["Unannounced 198.51.100.8"])
        #expect(world.summary("new") == ["NeverAnnounced 192.0.2.104"])
    }

    @Test func `Only a Gateway's own Service has the class of Gateways`() throws {
        var world = World(pool: "192.0.2.104/30")
        let own = world.setGateway()
        world.setService("plain", ["loadBalancerClass": .string(ServiceAddress.gatewayClass)])
        var copy = try #require(world.objects[world.reference(own)])
        copy.metadata["name"] = "owned"
        copy.json["status"] = nil
        world.put(copy)
        #expect(
            [own, "plain", "owned"].flatMap(world.summary) == [
                "Assigned 192.0.2.104", "AddressNotUsable", "AddressNotUsable",
            ])
        #expect(world.events.count == 2)
    }

    @Test func `A host offers the ports that it has open for a Gateway`() {
        var world = World(pool: "192.0.2.104")
        _ = world.setGateway()
        let address = ip("192.0.2.104")
        var candidacy = Candidacy(node: "s1", servesServices: true, servesGateways: true)
        _ = candidacy.observe(world.view, world.objects.values.map { Change(old: nil, new: $0) })
        candidacy.listeners = [HostPort(80, at: address), HostPort(53, at: address)]
        #expect(candidacy.offers == [address: .init(isComplete: false)])
        candidacy.listeners.insert(HostPort(53, isUDP: true, at: address))
        #expect(candidacy.offers == [address: .init(isComplete: true)])
    }

    @Test func `Only a wish that is granted withholds an address`() {
        var world = World(pool: nil)
        world.setService("a")
        world.setService("both", wishes: "192.0.2.104,192.0.2.105")
        world.setService("classed", ["loadBalancerClass": "example.com/x"], wishes: "192.0.2.105")
        world.setService("z", wishes: "192.0.2.104")
        world.setPool("192.0.2.104/31")
        #expect(
            ["a", "z"].flatMap(world.summary) == ["Assigned 192.0.2.105", "Assigned 192.0.2.104"])
    }

    @Test func `A Service gets one address of each of its families`() {
        var world = World(pool: "192.0.2.104/31,2001:db8::/120")
        world.setService("both", ["clusterIPs": ["10.96.0.9", "fd00::9"]])
        #expect(world.summary("both") == ["Assigned 192.0.2.104", "Assigned 2001:db8::1"])
    }

    @Test func `Other Services are left alone`() {
        var world = World(pool: nil)
        world.setService("plain")
        #expect(world.objects[world.reference("plain")]?.json["status"] == nil)
        world.setPool("192.0.2.104/31")
        world.setService("classed", ["loadBalancerClass": "example.com/other"])
        world.setService("node", ["loadBalancerIP": "192.0.2.1"])
        #expect(["plain", "classed", "node"].map { world.records($0).count } == [1, 0, 0])
    }

    @Test func `Local addresses need no lease, and go to Gateways and to those who ask`() {
        let pools = ["10.244.0.128/25", "127.25.43.0/24"].map {
            AddressPool([IPNetwork($0)].compactMap { $0 })
        }
        var world = World(
            pool: "192.0.2.104/31", source: .local(services: pools[0], gateways: pools[1]))
        world.setService("plain")
        world.setService("asks", ["loadBalancerIP": "10.244.0.200"])
        let gateway = world.setGateway()
        #expect(
            ["plain", "asks", gateway].map(world.published) == [
                [], ["10.244.0.200"], ["127.25.43.1"],
            ])
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `No address has two owners, and none moves unasked`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var world = World(pool: "192.0.2.104/30")
        let names = (0..<6).map { "s\($0)" }
        var given = 0
        for _ in 0..<150 {
            let before = names.map { world.records($0).first?.address }
            let index = random.below(names.count)
            switch random.below(4) {
            case 0: world.delete(world.reference(names[index]))
            case 1: world.setService(names[index], ["type": "ClusterIP"])
            case 2: world.setService(names[index], wishes: "192.0.2.\(103 + random.below(5))")
            default: world.setService(names[index])
            }
            let after = names.map { world.records($0).first?.address }
            let held = after.compactMap { $0 }
            #expect(Set(held).count == held.count)
            #expect(held.allSatisfy { (104...107).contains($0.value & 255) })
            for other in names.indices where other != index && before[other] != nil {
                #expect(after[other] == before[other])
            }
            given += held.count
        }
        #expect(given > 0)
    }

    @Test func `A host is a candidate while it can serve`() {
        var world = World(pool: "192.0.2.104/30")
        world.setService("any")
        world.setService("local", ["externalTrafficPolicy": "Local"])
        _ = world.setGateway()
        var slice = Object(
            kind: .endpointSlice,
            json: ["metadata": ["name": "x", "namespace": "n"], "endpoints": [["nodeName": "s2"]]])
        slice.setLabel(ServiceLabels.serviceName, "local")
        world.put(slice)
        func served(_ node: String, hasIngress: Bool) -> [UInt128] {
            var candidacy = Candidacy(node: node, servesServices: true, servesGateways: hasIngress)
            _ = candidacy.observe(
                world.view, world.objects.values.map { Change(old: nil, new: $0) })
            return candidacy.addresses.map { $0.value & 255 }.sorted()
        }
        #expect(served("s1", hasIngress: true) == [104, 106])
        #expect(served("s2", hasIngress: false) == [104, 105])
        world.setNode(1, isReady: false)
        #expect(served("s1", hasIngress: true) == [])
    }
}

struct MetalLBTests {
    private func port(_ number: Int, _ transport: JSON = "TCP") -> JSON {
        ["ports": [["port": .integer(Int64(number)), "protocol": transport]]]
    }

    @Test(arguments: ["metallb.io/", "metallb.universe.tf/"])
    func `Services choose an address and share it`(prefix: String) {
        var world = World(pool: "192.0.2.112/29")
        let key = [prefix + "allow-shared-ip": "dns"]
        let both = key.merging([prefix + "loadBalancerIPs": "192.0.2.117"]) { old, _ in old }
        world.setService("a", port(53), annotations: both)
        world.hold("192.0.2.117", by: "s1")
        world.setService("b", port(53, "UDP"), annotations: both)
        world.setService("c", port(80), annotations: key)
        #expect(["a", "b", "c"].allSatisfy { world.published($0) == ["192.0.2.117"] })
        world.setService("d", port(53), annotations: both)
        #expect(world.events.map { $0.hasSuffix("has the port 53/TCP") } == [true])
        world.delete(world.reference("a"))
        #expect(["b", "c", "d"].allSatisfy { world.published($0) == ["192.0.2.117"] })
    }

    @Test func `What cannot be honoured is reported once, and takes no address away`() {
        var world = World(pool: "192.0.2.112/29")
        world.setService("a")
        world.hold("192.0.2.112", by: "s1")
        let stray = ["metallb.io/loadBalancerIPs": "198.51.100.1", "metallb.io/address-pool": "p"]
        world.setService("a", annotations: stray)
        #expect(world.published("a") == ["192.0.2.112"] && world.events.count == 2)
        world.setService("a", ["loadBalancerIP": "192.0.2.112"], annotations: stray)
        #expect(world.events.count == 3 && world.events[2].hasSuffix("chooses other addresses"))
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `Services at one address never conflict`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var world = World(pool: "192.0.2.112/31")
        world.hold("192.0.2.112", by: "s1")
        let (names, key) = (["a", "b", "c", "d"], "metallb.io/allow-shared-ip")
        var shared = 0
        for _ in 0..<100 {
            var spec = port(1 + random.below(4))
            spec["externalTrafficPolicy"] = random.chance(1, in: 3) ? "Local" : "Cluster"
            spec["selector"] = ["app": random.chance(1, in: 2) ? "x" : "y"]
            world.setService(
                names[random.below(4)], spec, wishes: random.chance(1, in: 2) ? "192.0.2.112" : nil,
                annotations: [key: ["", "k", "k", "k", "other"][random.below(5)]])
            let users = names.filter { world.published($0) == ["192.0.2.112"] }
                .compactMap { world.objects[world.reference($0)] }
            for one in users {
                for other in users where one.name < other.name {
                    shared += 1
                    let policy = one.spec["externalTrafficPolicy"]
                    #expect(one.annotation(key) != "")
                    #expect(one.annotation(key) == other.annotation(key))
                    #expect(one.spec["ports"] != other.spec["ports"])
                    #expect(policy == other.spec["externalTrafficPolicy"])
                    if policy == "Local" { #expect(one.spec["selector"] == other.spec["selector"]) }
                }
            }
        }
        #expect(shared > 0)
    }
}
