import Basics
import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import NIOCore
import Objects
import Reconciling
import Streams
import Testing

/// Random objects over a few names, so that they refer to each other and conflict often.
private struct RandomObjects {
    var random: SeededRandom

    mutating func pick<Value>(_ values: Value...) -> Value {
        values[Int.random(in: values.indices, using: &random)]
    }

    mutating func next() -> Object {
        let kind = pick(
            GatewayAPI.httpRoute, GatewayAPI.httpRoute, GatewayAPI.httpRoute, GatewayAPI.grpcRoute,
            GatewayAPI.gateway, GatewayAPI.gatewayClass, GatewayAPI.referenceGrant,
            GatewayAPI.backendTLSPolicy, .service, .endpointSlice, .namespace)
        var json = body(of: kind)
        var metadata: JSON = ["name": pick("a", "b"), "generation": 1]
        if kind.isNamespaced { metadata["namespace"] = pick("a", "b") }
        metadata["labels"] = ["kubernetes.io/service-name": pick("a", "b")]
        json["metadata"] = metadata
        return Object(kind: kind, json: json)
    }

    private mutating func named() -> JSON {
        ["name": pick("a", "b"), "namespace": pick("a", "b"), "port": pick(80, 80, 81)]
    }

    private mutating func listener(_ name: JSON) -> JSON {
        var json: JSON = [
            "name": name, "port": pick(80, 81), "protocol": pick("HTTP", "HTTP", "TLS"),
        ]
        json["hostname"] = pick("", "*.test", "x.test")
        let labels: JSON = ["matchLabels": ["kubernetes.io/service-name": "a"]]
        json["allowedRoutes"] = [
            "namespaces": ["from": pick("All", "Same", "Selector"), "selector": labels]
        ]
        return json
    }

    private mutating func body(of kind: ResourceKind) -> JSON {
        var spec: JSON = [:]
        switch kind {
        case .namespace: break
        case .service: spec["ports"] = [["port": pick(80, 81)]]
        case .endpointSlice:
            return [
                "ports": [["port": pick(1, 2, 3)]], "endpoints": [["addresses": ["192.0.2.1"]]],
            ]
        case GatewayAPI.gatewayClass:
            spec["controllerName"] = pick("martlet.io/gateway", "martlet.io/gateway", "other")
        case GatewayAPI.gateway:
            spec = [
                "gatewayClassName": pick("a", "b"),
                "listeners": [listener("one"), listener("two")],
            ]
        case GatewayAPI.referenceGrant:
            let group = JSON.string(GatewayAPI.group)
            spec["from"] = [["group": group, "kind": "HTTPRoute", "namespace": pick("a", "b")]]
            spec["to"] = [["kind": "Service"]]
        case GatewayAPI.backendTLSPolicy:
            spec["targetRefs"] = [["kind": "Service", "name": pick("a", "b")]]
            spec["validation"] = ["wellKnownCACertificates": pick("System", "None")]
        default:
            let match: JSON = [
                "path": ["value": pick("/", "/p"), "type": pick("PathPrefix", "Exact")]
            ]
            spec["rules"] = [["matches": [match], "backendRefs": [named()]]]
            spec["parentRefs"] = [named(), named()]
            spec["hostnames"] = pick([], ["x.test"], ["*.test", "y.test"])
        }
        return ["spec": spec]
    }
}

extension GatewayPlan {
    fileprivate func answers() throws -> [String] {
        let routes = Routes(ingresses: RoutePlan().router, gateways: router)
        return try [80, 81].flatMap { port in
            let origin = Origin(client: "::1", local: "::1", port: port, isTLS: false)
            return try ["x.test/", "x.test/p", "y.test/p/q", "z.test/p", "other/"].map { url in
                let head = ByteBuffer(string: "GET http://\(url) HTTP/1.1\r\nHost: h\r\n\r\n")
                return routes.describe(try RequestHead(head, from: origin), from: origin)
            }
        }
    }
}

@Test(arguments: 0..<4 as Range<UInt64>)
func aPlanThatFollowsChangesEqualsANewOne(seed: UInt64) throws {
    var source = RandomObjects(random: SeededRandom(seed: seed))
    var objects: [ObjectReference: Object] = [:]
    var written: [ObjectReference: JSON] = [:]
    var plan = GatewayPlan(host: ListenerHost(), rule: .unrestricted)
    var routed = 0
    for step in 0..<200 {
        let object = source.next()
        let reference = ObjectReference(object)
        let old = objects[reference]
        objects[reference] = old != nil && source.pick(true, false, false, false) ? nil : object
        plan.take([change(old, objects[reference])])
        for stale in plan.takeStaleStatuses() { written[stale] = plan.status(stale) }
        guard step % 2 == 0 else { continue }
        var fresh = GatewayPlan(host: ListenerHost(), rule: .unrestricted)
        fresh.take(objects.values.map { change(nil, $0) })
        let answers = try fresh.answers()
        try #require(plan.answers() == answers, "step \(step)")
        for key in objects.keys { try #require(written[key] == fresh.status(key), "step \(step)") }
        routed += answers.count { $0 != "none" }
    }
    #expect(routed > 0)
}
