import Basics
import Documents
import ServiceProxy
import Testing

struct RouteCompilerTests {
    let samples: Samples
    let draining: JSON = ["ready": false, "serving": true, "terminating": true]

    init() throws { samples = try Samples() }

    @Test func terminatingEndpointsAreTheLastResort() {
        var endpoints = [
            samples.endpoint(node: 1, 2, ["ready": false]), samples.endpoint(node: 1, 3, draining),
            samples.endpoint(node: 1, 4),
        ]
        for expected in ["10.244.1.4:8080", "10.244.1.3:8080", "reject"] {
            #expect(samples.compile([:], endpoints).routes.map(\.action.text) == [expected])
            endpoints.removeLast()
        }
    }

    @Test func noExternalIPTakesAnAddressOfThePool() throws {
        var samples = samples
        samples.host.poolAddresses = [try #require(IPAddress("192.0.2.100"))]
        let spec: JSON = ["externalIPs": ["192.0.2.100", "192.0.2.9"]]
        let routes = samples.compile(spec, [samples.endpoint(node: 1, 2)]).routes
        #expect(
            routes.flatMap(\.destinations).map(\.description) == ["10.96.1.1:80", "192.0.2.9:80"])
    }

    @Test func portsMatchByNameAndProtocol() {
        let ports: JSON = [
            ["name": "dns", "protocol": "UDP", "port": 53], ["name": "dns", "port": 53],
        ]
        let routes = samples.compile(["ports": ports], [samples.endpoint(node: 1, 2)]).routes
        #expect(routes.map(\.action.text) == ["10.244.1.2:5353", "reject"])
    }

    @Test func localPolicyDependsOnTheClientsNode() {
        let endpoints = [samples.endpoint(node: 1, 2), samples.endpoint(node: 2, 2, draining)]
        let spec: JSON = ["internalTrafficPolicy": "Local"]
        let rules = samples.compile(spec, endpoints).routes[0].sourceRules
        #expect(rules.map { "\($0.source) \($0.action.text)" } == ["10.244.2.0/24 10.244.2.2:8080"])
        #expect(
            samples.compile(spec, [endpoints[0]]).routes[0].sourceRules.map(\.action) == [.drop])
    }

    @Test func hintsCountOnlyWhenEveryEndpointHasThem() {
        var zoned = samples
        zoned.host.nodes[0].zone = "a"
        var endpoints = [
            samples.endpoint(node: 1, 2, hints: ["forZones": [["name": "a"]]]),
            samples.endpoint(node: 2, 2, hints: ["forZones": [["name": "b"]]]),
        ]
        let rules = zoned.compile([:], endpoints).routes[0].sourceRules
        #expect(rules.map(\.action.text) == ["10.244.1.2:8080"])
        endpoints.append(samples.endpoint(node: 2, 3))
        #expect(zoned.compile([:], endpoints).routes[0].sourceRules.isEmpty)
    }

    @Test func sourceRangesAreMergedAndNeverFailOpen() {
        let ingress: JSON = [["ip": "192.0.2.1"], ["ip": "192.0.2.2", "ipMode": "Proxy"]]
        func route(_ ranges: JSON) -> ServiceRoute {
            let spec: JSON = ["type": "LoadBalancer", "loadBalancerSourceRanges": ranges]
            return samples.compile(spec, [], ingress: ingress).routes[1]
        }
        #expect(route([]).destinations.map(\.description) == ["192.0.2.1:80"])
        #expect(route([]).allowedSources == nil)
        #expect(route(["fd00::/8", "}; flush ruleset"]).allowedSources == [])
        let merged = route(["10.1.0.0/16", " 10.0.0.0/8"]).allowedSources
        #expect(merged?.map(\.description) == ["10.0.0.0/8"])
    }

    @Test(arguments: [
        ("Assigned", "waits for an endpoint of the Service", 1),
        ("Announced", "is announced by s1", 2),
    ])
    func aPoolAddressIsRoutedOnceItIsAnnounced(reason: String, note: String, routes: Int) {
        let condition: JSON = [
            "type": "martlet.io/IPv4Address", "status": "True", "reason": .string(reason),
            "message": .string("192.0.2.104 " + note),
        ]
        let compiled = samples.compile(
            ["type": "LoadBalancer"], [], ingress: [["ip": "192.0.2.104"]], conditions: [condition])
        #expect(compiled.routes.count == routes)
    }

    @Test func invalidValuesProduceNoRoutes() {
        #expect(samples.compile(name: "a\nflush ruleset", [:], []).routes.isEmpty)
        let specs: [JSON] = [
            ["clusterIP": "None"], ["clusterIP": "10.96.1.1;"], ["type": "ExternalName"],
            ["ports": [["port": 65_536], ["port": -1], ["port": 1, "protocol": "tcp drop"]]],
        ]
        for spec in specs { #expect(samples.compile(spec, []).routes.isEmpty) }
        let spec: JSON = [
            "externalIPs": ["127.0.0.1", "10.244.0.1", "x"], "ports": [["port": 1], ["port": 1]],
        ]
        let routes = samples.compile(spec, [["addresses": ["127.0.0.1"]], [:]]).routes
        #expect(routes.map(\.action) == [.reject])
    }
}
