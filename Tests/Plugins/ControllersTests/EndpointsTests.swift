import AddressRecords
import Basics
import Controllers
import Documents
import Kinds
import Objects
import PluginParameters
import Reconciling
import Testing
import Views

extension TestCluster {
    fileprivate mutating func addService(_ name: String = "web", _ spec: JSON = [:]) {
        var all: JSON = [
            "selector": ["app": "web"], "ports": [["port": 80, "targetPort": "http"]],
            "clusterIP": "10.96.1.1", "clusterIPs": ["10.96.1.1"],
        ]
        for member in spec.objectValue ?? JSONObject() { all[member.key] = member.value }
        create(.service, ["metadata": ["name": .string(name)], "spec": all])
        settle()
    }

    fileprivate mutating func addBackend(_ number: Int, port: Int64 = 8080, isReady: Bool = true) {
        var pod = CoreV1.Pod(Samples.pod("web-\(number)", labels: ["app": "web"]))
        pod.spec.nodeName = "node-1"
        pod.spec.containers[0].ports = [
            CoreV1.ContainerPort(["name": "http", "containerPort": .integer(port)])
        ]
        var object = create(.pod, pod.json)
        object.status = [
            "phase": "Running", "podIP": .string("10.244.1.\(number)"),
            "conditions": [["type": "Ready", "status": isReady ? "True" : "False"]],
        ]
        put(object)
    }

    fileprivate var slices: [DiscoveryV1.EndpointSlice] {
        all(.endpointSlice).map { DiscoveryV1.EndpointSlice($0) }
    }

    fileprivate var subsets: [CoreV1.EndpointSubset] {
        all(.endpoints).flatMap { CoreV1.Endpoints($0).subsets }
    }

    fileprivate func ingress(of name: String) -> [String]? {
        get(.service, name).map { CoreV1.Service($0).status.loadBalancer.ingress.map(\.ip) }
    }
}

struct EndpointsTests {
    var cluster = TestCluster([EndpointsController(), EndpointsMirror(), GarbageCollector()])

    @Test mutating func endpointsFollowTheirPods() {
        cluster.addService("web", ["trafficDistribution": "PreferSameNode"])
        #expect(cluster.slices.map(\.endpoints.count) == [0])
        for number in 1...3 { cluster.addBackend(number, isReady: number != 2) }
        cluster.delete(.pod, "web-3")
        cluster.settle()
        let endpoints = cluster.slices.flatMap(\.endpoints)
        #expect(endpoints.map(\.conditions.ready) == [true, false, false])
        #expect(endpoints.map(\.conditions.serving) == [true, false, true])
        #expect(endpoints.map(\.conditions.terminating) == [false, false, true])
        #expect(endpoints.first?.hints.forNodes.map(\.name) == ["node-1"])
        #expect(cluster.subsets.flatMap(\.addresses).map(\.ip) == ["10.244.1.1"])
        #expect(cluster.subsets.flatMap(\.notReadyAddresses).map(\.ip) == ["10.244.1.2"])

        cluster.update(.pod, "web-1") { $0.set(nil, at: "metadata", "labels") }
        cluster.update(.service, "web") { $0.set(true, at: "spec", "publishNotReadyAddresses") }
        cluster.settle()
        #expect(cluster.subsets.flatMap(\.addresses).map(\.ip) == ["10.244.1.2", "10.244.1.3"])
        cluster.delete(.service, "web")
        cluster.settle()
        #expect(cluster.slices.isEmpty && cluster.all(.endpoints).isEmpty)
    }

    @Test mutating func slicesAreGroupedByPortAndChangeOneAtATime() {
        for number in 1...104 { cluster.addBackend(number, port: number == 1 ? 9090 : 8080) }
        cluster.addService()
        #expect(cluster.slices.map(\.endpoints.count).sorted() == [1, 3, 100])
        #expect(cluster.subsets.flatMap(\.ports).map(\.port) == [9090, 8080])
        let before = cluster.view.revision
        cluster.delete(.pod, "web-2", grace: 0)
        cluster.addBackend(200)
        cluster.settle()
        #expect(cluster.all(.endpointSlice).count { $0.revision > before } == 1)
    }

    @Test mutating func handWrittenEndpointsAreMirrored() {
        let subset: JSON = [
            "addresses": [["ip": "192.0.2.1"], ["ip": "fd00::1"]], "ports": [["port": 5432]],
        ]
        cluster.create(.endpoints, ["metadata": ["name": "web"], "subsets": [subset]])
        cluster.settle()
        #expect(cluster.slices.isEmpty && cluster.subsets.count == 1)
        cluster.addService("web", ["selector": [:]])
        #expect(cluster.slices.map(\.addressType).sorted() == ["IPv4", "IPv6"])
        cluster.update(.endpoints, "web") {
            $0.set("true", at: "metadata", "labels", ServiceLabels.skipMirror)
        }
        cluster.settle()
        #expect(cluster.slices.isEmpty)
        cluster.delete(.service, "web")
        cluster.settle()
        #expect(cluster.all(.endpoints).isEmpty)
    }

    /// The plain rule, that a slice always equals its source, may lag only in the annotations.
    @Test(arguments: UInt64(0)..<10)
    mutating func annotationsAloneAreMirroredAtALimitedRate(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        func subsets(_ host: Int) -> JSON {
            [["addresses": [["ip": .string("192.0.2.\(host)")]], "ports": [["port": 5432]]]]
        }
        cluster.create(.endpoints, ["metadata": ["name": "web"], "subsets": subsets(1)])
        cluster.addService("web", ["selector": [:]])
        var (host, copied, copiedAlone): (Int, Int, [Int]) = (1, 0, [])
        for second in stride(from: 2, through: 300, by: 2) {
            let moves: Bool = random.chance(1, in: 20)
            if moves { host += 1 }
            cluster.update(.endpoints, "web") {
                $0.set(.string("\(second)"), at: "metadata", "annotations", "renewed")
                $0["subsets"] = subsets(host)
            }
            cluster.settle()
            let slices: [DiscoveryV1.EndpointSlice] = cluster.slices
            #expect(slices.flatMap(\.endpoints).flatMap(\.addresses) == ["192.0.2.\(host)"])
            let shown: Int = slices.first?.metadata.annotations["renewed"].flatMap { Int($0) } ?? 0
            #expect(second - shown <= (moves || second == 2 ? 0 : 32))
            if shown != exchange(&copied, with: shown), !moves { copiedAlone.append(second) }
            cluster.wait(seconds: 2)
        }
        #expect(zip(copiedAlone, copiedAlone.dropFirst()).allSatisfy { $1 - $0 >= 28 })
        cluster.wait(seconds: 31)
        #expect(cluster.slices.map(\.metadata.annotations) == [["renewed": "300"]])
    }

    @Test func aSecondLoadBalancerWaitsForThePort() {
        var cluster = TestCluster([LoadBalancerController()])
        var node = cluster.create(.node, ["metadata": ["name": "node-1"]], in: "")
        node.status = [
            "conditions": [["type": "Ready", "status": "True"]],
            "addresses": [["type": "InternalIP", "address": "10.244.1.1"]],
        ]
        cluster.put(node)
        cluster.addService("other", ["type": "LoadBalancer", "loadBalancerClass": "a.test/b"])
        for name in ["old", "new"] { cluster.addService(name, ["type": "LoadBalancer"]) }
        #expect(["other", "old", "new"].map(cluster.ingress) == [[], ["10.244.1.1"], []])
        let event = "SyncLoadBalancerFailed 10.244.1.1:80/TCP is in use by Service default/old"
        #expect(cluster.events == [event])
        cluster.delete(.service, "old")
        cluster.settle()
        #expect(cluster.ingress(of: "new") == ["10.244.1.1"])
    }

    @Test func aSecondLoadBalancerIsHandedToTheLocalPool() throws {
        let pool = try AddressPool(parsing: "10.244.0.128/25")
        var cluster = TestCluster([
            LoadBalancerController(pool: .local(services: pool, gateways: pool))
        ])
        var node = cluster.create(.node, ["metadata": ["name": "node-1"]], in: "")
        node.status = [
            "conditions": [["type": "Ready", "status": "True"]],
            "addresses": [["type": "InternalIP", "address": "10.244.1.1"]],
        ]
        cluster.put(node)
        for name in ["a", "b"] { cluster.addService(name, ["type": "LoadBalancer"]) }
        #expect(["a", "b"].map(cluster.ingress) == [["10.244.1.1"], []])
        #expect(!cluster.all(.service).flatMap(ServiceAddress.all).isEmpty)
        #expect(cluster.events.isEmpty)
    }

    @Test func aLoadBalancerGetsNoPortOfAHost() {
        var cluster = TestCluster([LoadBalancerController()])
        var nodes = ["10.244.1.1", "10.244.2.1"].map { (address: String) in
            var node = cluster.create(.node, ["metadata": ["name": .string(address)]], in: "")
            node.status = [
                "conditions": [["type": "Ready", "status": "True"]],
                "addresses": [["type": "InternalIP", "address": .string(address)]],
            ]
            return node
        }
        nodes[0].setAnnotation("martlet.io/served-ports", "80/TCP,6443/TCP")
        for node in nodes { cluster.put(node) }
        cluster.addService("web", ["type": "LoadBalancer"])
        #expect(cluster.ingress(of: "web") == [])
        let event = "SyncLoadBalancerFailed 10.244.2.1:80/TCP is in use by the node's host"
        #expect(cluster.events == [event])
        for (listening, granted) in [("80/UDP", ["10.244.2.1"]), ("22/TCP,80/TCP", [])] {
            nodes[1].setAnnotation("martlet.io/served-ports", "")
            nodes[1].setAnnotation("martlet.io/listening-ports", listening)
            cluster.put(nodes[1])
            cluster.settle()
            #expect(cluster.ingress(of: "web") == granted)
        }
    }

    @Test func podRangesAreUniqueAndReused() throws {
        let ranges = PodRanges(try #require(IPNetwork("10.8.0.0/22")))
        var cluster = TestCluster([PodRangeController(ranges)])
        for name in ["a", "b", "c", "node-3"] {
            cluster.create(.node, ["metadata": ["name": .string(name)]], in: "")
        }
        func assigned() -> [String] {
            cluster.settle()
            return cluster.all(.node).map { CoreV1.Node($0).spec.podCIDR }
        }
        #expect(assigned() == ["10.8.2.0/24", "10.8.1.0/24", "", "10.8.3.0/24"])
        #expect(cluster.events.count == 1)
        cluster.delete(.node, "a")
        #expect(assigned() == ["10.8.1.0/24", "10.8.2.0/24", "10.8.3.0/24"])
    }
}
