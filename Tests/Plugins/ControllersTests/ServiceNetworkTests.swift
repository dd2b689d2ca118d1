import Basics
import Controllers
import Documents
import Kinds
import Objects
import PluginParameters
import Reconciling
import Testing
import Views

struct ServiceNetworkTests {
    private func service(_ name: String, _ addresses: [String]) -> JSON {
        var spec: JSON = ["ports": [["port": 80]], "selector": ["app": "web"]]
        spec["clusterIP"] = .string(addresses[0])
        spec["clusterIPs"] = .array(addresses.map(JSON.string))
        spec["ipFamilyPolicy"] = "PreferDualStack"
        return ["metadata": ["name": .string(name)], "spec": spec]
    }

    @Test func eachClusterIPHasAnIPAddress() {
        var cluster = TestCluster([IPAddressController()])
        func parents() -> [String] {
            cluster.settle()
            return cluster.all(.ipAddress, in: "").map {
                "\($0.name) \($0.spec.path("parentRef", "name")?.stringValue ?? "")"
            }
        }
        let parent: JSON = ["parentRef": ["resource": "gates", "name": "other"]]
        cluster.create(.ipAddress, ["metadata": ["name": "10.0.0.9"], "spec": parent], in: "")
        cluster.create(.service, service("a", ["10.96.0.5", "fd96::5"]))
        cluster.create(.service, service("headless", ["None"]))
        #expect(parents() == ["10.0.0.9 other", "10.96.0.5 a", "fd96::5 a"])
        cluster.delete(.service, "a")
        cluster.create(.service, service("b", ["10.96.0.5"]))
        #expect(parents() == ["10.0.0.9 other", "10.96.0.5 b"])
        cluster.delete(.ipAddress, "10.96.0.5", in: "")
        #expect(parents() == ["10.0.0.9 other", "10.96.0.5 b"])
    }

    @Test func aServiceCIDRStaysWhileOnlyItCoversAnAddress() {
        var cluster = TestCluster([ServiceCIDRController()])
        func states() -> [JSON?] {
            cluster.settle()
            return cluster.all(.serviceCIDR, in: "").map { $0.status["conditions"]?[0]?["status"] }
        }
        for (name, range) in [("narrow", "10.8.0.0/24"), ("wide", "10.8.0.0/16")] {
            let spec: JSON = ["cidrs": [.string(range)]]
            cluster.create(
                .serviceCIDR, ["metadata": ["name": .string(name)], "spec": spec], in: "")
        }
        cluster.create(.service, service("a", ["10.8.0.5"]))
        #expect(states() == ["True", "True"])
        cluster.delete(.serviceCIDR, "wide", in: "")
        #expect(states() == ["True"])
        cluster.delete(.serviceCIDR, "narrow", in: "")
        #expect(states() == ["False"])
        cluster.delete(.service, "a")
        #expect(states().isEmpty)
    }

    @Test func aNodeGetsMatchingRanges() throws {
        let ranges = PodRanges(
            try #require(IPNetwork("10.244.0.0/16")), ipv6: IPNetwork("fd44::/56"))
        var cluster = TestCluster([PodRangeController(ranges)])
        cluster.create(.node, ["metadata": ["name": "far"]], in: "")
        cluster.settle()
        let given = cluster.all(.node, in: "").flatMap { CoreV1.Node($0).spec.podCIDRs }
        #expect(given == ["10.244.255.0/24", "fd44:0:0:ff::/64"])
    }

    @Test func automaticHintsFollowTheZonesProcessors() {
        var cluster = TestCluster([EndpointsController()])
        func setNode(_ zone: String, cpu: String) {
            let metadata: JSON = [
                "name": .string(zone), "labels": [ServiceLabels.zone: .string(zone)],
            ]
            var node =
                cluster.get(.node, zone, in: "")
                ?? cluster.create(.node, ["metadata": metadata], in: "")
            node.status = ["allocatable": ["cpu": .string(cpu)]]
            node.status["conditions"] = [["type": "Ready", "status": "True"]]
            cluster.put(node)
        }
        func addPod(_ number: Int, _ zone: String) {
            var pod = CoreV1.Pod(Samples.pod("web-\(number)", labels: ["app": "web"]))
            pod.spec.nodeName = zone
            var object = cluster.create(.pod, pod.json)
            object.status = ["phase": "Running", "podIP": .string("10.244.1.\(number)")]
            object.status["conditions"] = [["type": "Ready", "status": "True"]]
            cluster.put(object)
        }
        func hints() -> String {
            cluster.settle()
            return cluster.all(.endpointSlice).flatMap { DiscoveryV1.EndpointSlice($0).endpoints }
                .map { $0.hints.forZones.first?.name ?? "-" }.joined()
        }
        var web = service("web", ["10.96.0.5"])
        web.set("Auto", at: "metadata", "annotations", "service.kubernetes.io/topology-mode")
        web.set("PreferSameZone", at: "spec", "trafficDistribution")
        cluster.create(.service, web)
        setNode("a", cpu: "2")
        for number in 1...3 { addPod(number, "a") }
        #expect(hints() == "---")
        setNode("b", cpu: "2")
        #expect(hints() == "---")
        addPod(4, "b")
        #expect(hints() == "aabb")
        setNode("a", cpu: "6")
        #expect(hints() == "aaab")
        let reasons = cluster.events.map { $0.prefix { $0 != " " }.dropFirst(18) }
        #expect(reasons == ["Disabled", "Disabled", "Enabled"])
        cluster.update(.service, "web") { $0.set(nil, at: "metadata", "annotations") }
        setNode("b", cpu: "60")
        #expect(hints() == "aaab")
    }
}
