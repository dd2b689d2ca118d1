import Basics
import Documents
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Streams
import Views

func object(_ kind: ResourceKind, _ name: String, _ json: JSON) -> Object {
    var json = json
    json["metadata"] = [
        "name": .string(name), "namespace": .string(kind.isNamespaced ? "n" : ""),
        "uid": .string(kind.kind + name),
    ]
    return Object(kind: kind, json: json, revision: 1)
}

func backend(_ service: String, port: JSON = ["number": 80]) -> JSON {
    ["service": ["name": .string(service), "port": port]]
}

func rule(_ host: String, _ path: String, _ service: String, type: String = "Prefix") -> JSON {
    let entry: JSON = [
        "path": .string(path), "pathType": .string(type), "backend": backend(service),
    ]
    return ["host": .string(host), "http": ["paths": [entry]]]
}

/// The annotations are those of ingress-nginx, without their prefix.
func ingress(
    _ name: String, _ spec: JSON, _ annotations: [String: String] = [:], in namespace: String = "n"
) -> Object {
    var ingress = object(.ingress, name, ["spec": spec])
    ingress.metadata["namespace"] = .string(namespace)
    for (key, value) in annotations.sorted(by: <) {
        ingress.setAnnotation("nginx.ingress.kubernetes.io/" + key, value)
    }
    return ingress
}

func service(_ name: String, appProtocol: String = "http") -> Object {
    let port: JSON = ["name": "web", "port": 80, "appProtocol": .string(appProtocol)]
    return object(.service, name, ["spec": ["ports": [port]]])
}

func slice(of service: String, port: Int, conditions: JSON = [:]) -> Object {
    let ports: JSON = [
        ["name": "other", "port": 1], ["name": "web", "port": .integer(Int64(port))],
    ]
    let endpoint: JSON = ["addresses": ["127.0.0.1"], "conditions": conditions]
    var slice = object(
        .endpointSlice, "\(service)-\(port)", ["ports": ports, "endpoints": [endpoint]])
    slice.setLabel("kubernetes.io/service-name", service)
    return slice
}

/// Follows objects as the plugin does.
struct Cluster {
    var rule = DialRule.unrestricted
    var plan = RoutePlan()
    var namespaces: [String: NamespaceRoutes] = [:]
    var view = ClusterView(kinds: NamespaceObjects.kinds)

    /// Returns the namespaces that had to be compiled.
    @discardableResult mutating func move(to objects: [Object]) -> [NamespaceRoutes] {
        let changes = view.reset(to: objects, revision: 1).filter {
            namespaces[$0.latest.namespace]?.isAffected(by: $0) ?? ($0.kind == .ingress)
        }
        return Set(changes.map(\.latest.namespace)).sorted().map { name in
            let routes = NamespaceRoutes(
                NamespaceObjects(view, namespace: name), after: namespaces[name], rule: rule)
            namespaces[name] = routes
            plan.update(routes)
            return routes
        }
    }
}

func makePlan(_ objects: [Object], rule: DialRule = .unrestricted) -> RoutePlan {
    var cluster = Cluster(rule: rule)
    cluster.move(to: objects)
    return cluster.plan
}

extension RoutePlan {
    func backend(_ host: String, _ path: String) -> IngressRoutes.Backend? {
        try? router.route(host: host, path: Bytes(path.utf8))
    }

    /// The name of the Service that gets the request.
    func target(_ host: String, _ path: String) -> String? {
        backend(host, path).map {
            $0.isClosed ? "closed" : String($0.name.dropFirst(2).prefix { $0 != ":" })
        }
    }

    func warnings(_ reason: String) -> [EventRecord] { warnings.filter { $0.reason == reason } }
}
