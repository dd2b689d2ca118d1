import Basics
import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import NIOCore
import NetworkBudget
import ObjectCache
import Objects
import Pipeline
import Reconciling
import Store
import Streams

func change(_ old: Object?, _ new: Object?, created: Int64 = 1) -> Change {
    var change = Change(old: old, new: new)
    change.cachedNew = new.map {
        let stored = KeyValue(
            key: $0.key, value: $0.encodeStored(), createRevision: created, modRevision: created,
            version: 1)
        return CachedObject(stored, kind: $0.kind)
    }
    return change
}

/// With one HTTP listener on port 80 for each hostname.
func gateway(_ name: String, _ hostnames: [String] = [""], in namespace: String = "n") -> Object {
    let listeners: [JSON] = hostnames.map {
        ["name": .string("l" + $0), "port": 80, "protocol": "HTTP", "hostname": .string($0)]
    }
    let spec: JSON = ["gatewayClassName": "martlet", "listeners": .array(listeners)]
    var made = object(GatewayAPI.gateway, name, ["spec": spec])
    made.metadata["namespace"] = .string(namespace)
    return made
}

func route(
    _ name: String, on parent: String, _ hostnames: JSON = [], paths: [String] = ["/"],
    type: String = "PathPrefix", backends: JSON = [], in namespace: String = "n"
) -> Object {
    let matches: [JSON] = paths.map { ["path": ["type": .string(type), "value": .string($0)]] }
    let spec: JSON = [
        "parentRefs": [["name": .string(parent)]], "hostnames": hostnames,
        "rules": [["matches": .array(matches), "backendRefs": backends]],
    ]
    var made = object(GatewayAPI.httpRoute, name, ["spec": spec])
    made.metadata["namespace"] = .string(namespace)
    return made
}

/// The objects with the statuses that a host gives them.
func reported(_ objects: [Object], host: ListenerHost = ListenerHost()) -> [Object] {
    let plan = GatewayPlan(objects, host: host)
    return objects.map {
        var stored = $0
        if let status = plan.status(ObjectReference($0)) { stored.json["status"] = status }
        return stored
    }
}

extension Object {
    /// The next generation, whose status is not written yet.
    func edited(_ change: (inout JSON) -> Void) -> Object {
        var next = self
        change(&next.spec)
        next.metadata["generation"] = .integer(generation + 1)
        return next
    }
}

extension ClusterView {
    /// Unlike `reset`, it also takes kinds that are in no registry.
    mutating func fill(with objects: [Object]) {
        let cached = objects.compactMap { change(nil, $0).cachedNew }
        _ = apply(.snapshot(Dictionary(grouping: cached, by: \.kind), revision: 1))
    }
}

extension ReconcileContext {
    static let empty = ReconcileContext(
        view: ClusterView(kinds: []), now: WallTime(seconds: 0), random: SeededRandom(seed: 0))
}

extension Plan {
    /// The first object that it creates or replaces.
    var written: Object? {
        guard case .replace(var object, let json)? = writes.first else {
            return writes.first?.subject
        }
        object.json = json
        return object
    }
}

extension GatewayPlan {
    /// The objects are created in this order, within one second.
    init(
        _ objects: [Object], host: ListenerHost = ListenerHost(),
        memory: SharedBudget = SharedBudget()
    ) {
        self.init(host: host, rule: .unrestricted, memory: memory)
        let own = object(GatewayAPI.gatewayClass, "martlet", GatewayAPI.ownClass)
        take(([own] + objects).enumerated().map { change(nil, $1, created: Int64($0 + 1)) })
    }

    mutating func take(_ changes: [Change]) {
        for one in changes { apply(one) }
        settle()
        setBindings(Dictionary(uniqueKeysWithValues: wantedPorts.map { ($0, nil) }))
    }

    func status(_ reference: ObjectReference) -> JSON? {
        var context = ReconcileContext.empty
        return reconcile(reference, &context).written?.status
    }

    /// The reasons of the object's own conditions.
    func ownReasons(_ object: Object) -> [String] {
        let conditions = status(ObjectReference(object))?["conditions"]?.elements ?? []
        return conditions.compactMap { $0["reason"]?.stringValue }
    }

    /// The reasons of the conditions of a Gateway's first listener or a route's first parent.
    func reasons(_ object: Object) -> [String] {
        let status = status(ObjectReference(object))
        let holder = (status?["listeners"] ?? status?["parents"])?.elements.first
        return (holder?["conditions"]?.elements ?? []).compactMap { $0["reason"]?.stringValue }
    }
}

extension Routes {
    static let origin = Origin(client: "192.0.2.1", local: "::1", port: 80, isTLS: false)

    convenience init(_ objects: [Object]) {
        self.init(
            ingresses: makePlan(objects.filter { $0.kind == .ingress }).router,
            gateways: GatewayPlan(objects.filter { $0.kind != .ingress }).router)
    }

    static func head(_ host: String, _ target: String) throws -> RequestHead {
        let text = ByteBuffer(string: "GET \(target) HTTP/1.1\r\nHost: \(host)\r\n\r\n")
        return try RequestHead(text, from: origin)
    }

    /// The name of the Ingress's Service or of the route; else `none` or a status.
    func answer(_ host: String, _ target: String = "/") throws -> String {
        let text = describe(try Self.head(host, target), from: Self.origin)
        return String(text.prefix { !": ".contains($0) }.split(separator: "/").last ?? "")
    }
}
